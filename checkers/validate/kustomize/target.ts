// Estimates which objects the `target` of a patch, or the `select` of a replacement, matches.
// Kustomize compares a target with the object as it is midway through the build, which is unknown
// here. So an uncertain case counts as a match.
import {
  getObject,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { parseLabelSelector } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { goPattern } from '../../../apiserver/schema/regex/re2.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { variable } from '../../repository/clusters/gitops-files.js';
import { writtenNameOf } from '../../repository/kustomize/origins.js';
import type { Layer, Tree } from '../../repository/kustomize/tree.js';
import {
  selectFields,
  selectString,
  type SourceField,
} from '../../repository/files/source-files.js';

/** An object that a target may match. */
export interface Candidate {
  readonly object: JsonObject;
  /** The name in the object's own file, before any prefix or suffix. */
  readonly writtenName: string;
  /** Each namespace that the object may have had during the build. */
  readonly namespaces: readonly string[];
}

/** @param origin The object in its own file, or its generator's entry. */
export function toCandidate(
  object: JsonObject,
  origin: Pick<SourceField, 'file' | 'value'>,
  tree?: Tree,
): Candidate {
  const ofLayers = (tree?.layers ?? [])
    .filter(({ scope }) => scope.has(origin.file))
    .map(({ kustomization }) => selectString(kustomization.content, 'namespace'))
    .filter((namespace) => namespace !== '');
  const own = [object, origin.value].map(
    (it) => getString(it, 'metadata', 'namespace') || 'default',
  );
  return { object, writtenName: writtenNameOf(origin), namespaces: [...own, ...ofLayers] };
}

/**
 * Whether a target matches an object. Its fields are regular expressions, except for the selectors.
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
  const selects = (key: string, map: string): boolean =>
    fallBackOnError(false, () =>
      parseLabelSelector(getString(target, key)).matches(
        getStringMap(getObject(object, 'metadata'), map),
      ),
    );
  const name = getString(object, 'metadata', 'name');
  const literalName = getString(target, 'name').replaceAll('\\', '');
  // If `web` is built as `prod-eu-web`, an overlay may also target it as `eu-web`.
  const isIntermediateName = name.includes(literalName) && literalName.includes(writtenName);
  const { group, version } = parseApiVersion(getString(object, 'apiVersion'));
  return (
    matches('kind', getString(object, 'kind')) &&
    matches('group', group) &&
    matches('version', version) &&
    (isIntermediateName || matches('name', name) || matches('name', writtenName)) &&
    namespaces.some((namespace) => matches('namespace', namespace)) &&
    selects('labelSelector', 'labels') &&
    selects('annotationSelector', 'annotations')
  );
}

/**
 * Like `isSelected`, for an object that has not been built. A field of the target is ignored if the
 * build changes what it is compared with, as `namePrefix` does for `name`.
 * @param changedKeys Those fields, from `listChangedKeys`.
 */
export function mayBeSelected(
  candidate: Candidate,
  target: Json | undefined,
  changedKeys: readonly string[] = [],
): boolean {
  if (!isJsonObject(target)) return false;
  const name = getString(target, 'name').replaceAll('\\-', '-');
  // The target `db` cannot match the object `web`, whatever prefix or suffix the build adds.
  const isOtherName = /^[\w-]+$/.test(name) && !name.includes(candidate.writtenName);
  const isKnown = (key: string): boolean => key === 'namespace' || (key === 'name' && isOtherName);
  const wildcards = changedKeys.filter((key) => !isKnown(key)).map((key) => [key, ''] as const);
  return isSelected(candidate, { ...target, ...Object.fromEntries(wildcards) });
}

/** Replaces the Flux variables in a target with wildcards, so `web-${ENV}` becomes `web-.*`. */
export function withVariablesAsWildcards(target: Json | undefined): Json | undefined {
  if (!isJsonObject(target)) return target;
  const entries = Object.entries(target).map(([key, value]) => {
    // edits.ts escapes a patch's own name to use it as a target, which is undone here for `${}`.
    const [prefix = '', ...rest] = getString(target, key)
      .replaceAll(/\\(?=[${}])/g, '')
      .split(variable);
    const suffix = rest.at(-1);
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

/** Returns the fields of a target, such as `name`, whose result these layers can change. */
export const listChangedKeys = (layers: readonly Layer[]): string[] =>
  Object.entries(transformersByKey).flatMap(([key, names]) =>
    layers.some(({ kustomization }) =>
      names.some((it) => selectFields(kustomization.content, it).length > 0),
    )
      ? key
      : [],
  );
