// Estimates whether the `target` of a patch, or the `select` of a replacement, matches an object. A
// target is a map such as `{kind: Deployment, name: web-.*, labelSelector: tier=front}`.
//
// Kustomize compares a target with the object as it is midway through the build, for example after
// the `namePrefix` of a base but before that of the overlay. That state is unknown here, so a
// target counts as a match if it fits any name or namespace that the object may have had.
import {
  getObject,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { parseLabelSelector } from '../../../apiserver/apimachinery/selectors/label-selector.ts';
import { goPattern } from '../../../apiserver/schema/regex/re2.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { variable } from '../../repository/clusters/gitops-files.ts';
import { writtenNameOf } from '../../repository/kustomize/origins.ts';
import type { Layer, Tree } from '../../repository/kustomize/tree.ts';
import {
  selectFields,
  selectString,
  type SourceField,
} from '../../repository/files/source-files.ts';

/** An object that a target may match. */
export interface Candidate {
  readonly object: JsonObject;
  /** The name in the object's own file, before any prefix or suffix. */
  readonly writtenName: string;
  /** Each namespace that the object may have had during the build. */
  readonly namespaces: readonly string[];
}

/**
 * Collects the names and namespaces under which a target may find an object.
 * @param origin The object in its own file, or its generator's entry.
 * @param tree The build that includes the object. Its kustomizations may set further namespaces.
 */
export function toCandidate(
  object: JsonObject,
  origin: Pick<SourceField, 'file' | 'value'>,
  tree?: Tree,
): Candidate {
  const setByKustomizations = (tree?.layers ?? [])
    // A kustomization's `scope` has the files whose objects it can change.
    .filter(({ scope }) => scope.has(origin.file))
    .map(({ kustomization }) => selectString(kustomization.content, 'namespace'))
    .filter((namespace) => namespace !== '');
  const ownNamespaces = [object, origin.value].map(
    (it) => getString(it, 'metadata', 'namespace') || 'default',
  );
  return {
    object,
    writtenName: writtenNameOf(origin),
    namespaces: [...ownNamespaces, ...setByKustomizations],
  };
}

/**
 * Whether a target matches an object. A field that the target lacks matches everything. The fields
 * are regular expressions, except for `labelSelector` and `annotationSelector`. An invalid
 * expression or selector matches nothing.
 */
export function isSelected(candidate: Candidate, target: Json | undefined): boolean {
  const { object, writtenName, namespaces } = candidate;
  const matches = (key: string, text: string): boolean => {
    const pattern = getString(target, key);
    return (
      pattern === '' ||
      pattern === text ||
      fallBackOnError(false, () => goPattern(`^(?:${pattern})$`).matches(text) === true)
    );
  };
  const matchesSelector = (key: string, metadataField: string): boolean =>
    fallBackOnError(false, () =>
      parseLabelSelector(getString(target, key)).matches(
        getStringMap(getObject(object, 'metadata'), metadataField),
      ),
    );
  const name = getString(object, 'metadata', 'name');
  // A target may use an intermediate name, such as `eu-web` between `web` and `prod-eu-web`. For
  // this test, the target's name is read as plain text, without its backslashes.
  const literalName = getString(target, 'name').replaceAll('\\', '');
  const isIntermediateName = name.includes(literalName) && literalName.includes(writtenName);
  const { group, version } = parseApiVersion(getString(object, 'apiVersion'));
  return (
    matches('kind', getString(object, 'kind')) &&
    matches('group', group) &&
    matches('version', version) &&
    (isIntermediateName || matches('name', name) || matches('name', writtenName)) &&
    namespaces.some((namespace) => matches('namespace', namespace)) &&
    matchesSelector('labelSelector', 'labels') &&
    matchesSelector('annotationSelector', 'annotations')
  );
}

/**
 * Like `isSelected`, for an object that has not been built. A field of the target is ignored if the
 * build may change what it is compared with. For example, `labelSelector` is ignored if a
 * kustomization has `commonLabels`, because the written object does not have those labels yet.
 * @param target Undefined for an edit that has no target, such as `namespace`. It selects nothing.
 * @param changedKeys The fields of the target to ignore, from `listChangedKeys`.
 */
export function mayBeSelected(
  candidate: Candidate,
  target: Json | undefined,
  changedKeys: readonly string[] = [],
): boolean {
  if (!isJsonObject(target)) return false;
  // The name is a regular expression. It is plain if it matches only itself, as `my\-db` does.
  const name = getString(target, 'name').replaceAll('\\-', '-');
  const isPlainName = /^[\w-]+$/.test(name);
  // No prefix or suffix turns the written name `web` into `db`, so such a name is always compared.
  const isUnrelatedName = isPlainName && !name.includes(candidate.writtenName);
  // `namespace` is always compared too, because the candidate lists each one that it may get.
  const ignoredKeys = changedKeys.filter(
    (key) => key !== 'namespace' && !(key === 'name' && isUnrelatedName),
  );
  const emptyFields = Object.fromEntries(ignoredKeys.map((key) => [key, '']));
  return isSelected(candidate, { ...target, ...emptyFields });
}

/**
 * Replaces the variables of Flux and Argo CD in a target with wildcards, because their values are
 * unknown. `web-${ENV}` becomes `web-.*`. A label or annotation selector has no wildcards, so one
 * with a variable is emptied, and then matches everything.
 */
export function withVariablesAsWildcards(target: Json | undefined): Json | undefined {
  if (!isJsonObject(target)) return target;
  const entries = Object.entries(target).map(([key, value]) => {
    // The escapes in `\$\{ENV\}` are removed, so that the variable is recognized. edits.ts adds
    // them when it makes a target from the name of a patch.
    const unescaped = getString(target, key).replaceAll(/\\(?=[${}])/g, '');
    const [prefix = '', ...textsAfterVariables] = unescaped.split(variable);
    const suffix = textsAfterVariables.at(-1);
    if (suffix === undefined) return [key, value] as const;
    return [key, key.endsWith('Selector') ? '' : `${prefix}.*${suffix}`] as const;
  });
  return Object.fromEntries(entries);
}

/** For each field of a target, the kustomization fields that can change whether it matches. */
const transformersByKey: Readonly<Record<string, readonly string[]>> = {
  name: ['namePrefix', 'nameSuffix'],
  namespace: ['namespace'],
  labelSelector: ['labels', 'commonLabels'],
  annotationSelector: ['commonAnnotations'],
};

/**
 * Returns the fields of a target whose result these kustomizations can change. For example, the
 * list has `name` if one of them sets `namePrefix`.
 */
export function listChangedKeys(layers: readonly Layer[]): string[] {
  const isSetInAnyLayer = (transformer: string): boolean =>
    layers.some(({ kustomization }) => selectFields(kustomization.content, transformer).length > 0);
  return Object.entries(transformersByKey)
    .filter(([, transformers]) => transformers.some(isSetInAnyLayer))
    .map(([key]) => key);
}
