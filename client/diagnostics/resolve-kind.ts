// Decides which rules an object is checked with, or why it is not checked.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { KindCatalog, KindName } from './kind-catalog.ts';
import type { Problem } from './problem.ts';
import type { Completeness } from './root-causes.ts';
import { classifyKind } from './unknown-kind.ts';
import { abbreviate, quote } from './wording.ts';

export type ResolvedKind =
  | { readonly type: 'known'; readonly resource: Resource }
  /** The rest of the object is checked as the resource that was probably meant. */
  | { readonly type: 'misspelled'; readonly resource: Resource; readonly problem: Problem }
  /** Only the metadata of this custom resource is checked. */
  | { readonly type: 'no-schema'; readonly resource: Resource; readonly problem: Problem }
  /** No cluster serves the kind, so the rest of the object has no rules. */
  | { readonly type: 'unserved'; readonly problem: Problem }
  /** The document is probably never sent to an API server with this kind. */
  | { readonly type: 'skipped' }
  /** The document configures a known tool, such as kustomize. */
  | { readonly type: 'configuration' };

export function resolveKind(
  { apiVersion, kind }: KindName,
  object: JsonObject,
  catalog: KindCatalog,
  completeness: Completeness,
): ResolvedKind {
  const resource = catalog.find(apiVersion, kind);
  if (resource !== undefined) return { type: 'known', resource };
  const unknown = classifyKind(apiVersion, kind, catalog);
  // The configuration files of many tools have an apiVersion and a kind, but no metadata or spec.
  const isBare = !Object.keys(object).some((key) => /^(?:metadata|spec)$/i.test(key));
  // A patch may have any kind if its kustomization gives it a target.
  const isPatch = completeness === 'patch';
  switch (unknown.type) {
    case 'configuration':
      return unknown;
    case 'invalid-group':
      if (isBare || isPatch) return { type: 'skipped' };
      // A document without a name more likely configures a tool than has a typo.
      return {
        type: 'unserved',
        problem: hasName(object) ? unknown.problem : asWarning(unknown.problem),
      };
    case 'mistake': {
      if ((isBare || isPatch) && !unknown.isNearMiss) return { type: 'skipped' };
      const problem = isPatch ? asWarning(unknown.problem) : unknown.problem;
      if (unknown.intended === undefined) return { type: 'unserved', problem };
      return { type: 'misspelled', resource: unknown.intended, problem };
    }
    case 'custom': {
      // istioctl reads this kind from a file, in which it needs no name.
      if (
        kind === 'IstioOperator' &&
        apiVersion.startsWith('install.istio.io/') &&
        !hasName(object)
      )
        return { type: 'configuration' };
      if (isBare) return { type: 'skipped' };
      const problem = asWarning({
        code: 'missing-schema',
        path: ['kind'],
        message: `no schema for ${abbreviate(kind)} in ${abbreviate(apiVersion)}, so only its metadata is checked`,
        hint: unknown.similarKind && `did you mean ${quote(unknown.similarKind)}?`,
      });
      return { type: 'no-schema', resource: catalog.schemaless, problem };
    }
  }
}

const asWarning = (problem: Problem): Problem => ({ ...problem, severity: 'warning' });

const hasName = (object: JsonObject): boolean =>
  ['name', 'generateName'].some((key) => getString(object, 'metadata', key) !== '');
