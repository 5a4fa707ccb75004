// Applies the server's release to a write: which fields are unknown, which are dropped and which
// values are rejected. As in kube-apiserver, an update keeps a feature that the stored object already
// uses, so an older release loses nothing that a newer one wrote.
import { append, getOrCompute } from '../../runtime/collections/collections.ts';
import type { UnknownFields } from '../apimachinery/compiled-type.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import { invalid, type FieldError } from '../apimachinery/validation/field-error.ts';
import { isOwnedByDeployment } from '../kinds/apps/legacy-replica-set-quantities.ts';
import { FeatureFinder, type Use } from '../releases/feature-finder.ts';
import { features, legacyCelForms, type Feature } from '../releases/features.ts';
import { gates } from '../releases/gates.ts';
import type { Effect, Release } from '../releases/release.ts';
import type { SchemaName } from '../schema/type-registry.ts';
import type { RestDeps } from './rest-deps.ts';
import type { WriteContext } from './write-context.ts';

type Deps = Pick<RestDeps, 'release' | 'types'>;
type Finders = Readonly<Record<Exclude<Effect, 'keeps'>, FeatureFinder>>;

const findersByRelease = new WeakMap<Release, Finders>();

function findersOf(release: Release): Finders {
  return getOrCompute(findersByRelease, release, () => {
    const featuresWith = (...effects: Effect[]): Feature[] =>
      features.filter((feature) => effects.includes(release.effectOf(feature)));
    return {
      unknown: new FeatureFinder(featuresWith('unknown')),
      // Defaulting and mutating admission can add a field after decoding.
      drops: new FeatureFinder(featuresWith('drops', 'unknown')),
      rejects: new FeatureFinder([...featuresWith('rejects'), ...legacyCelForms]),
    };
  });
}

/** Returns the uses of features that have the effect, and that `stored` does not use. */
export function findNewUses(
  { release, types }: Deps,
  effect: keyof Finders,
  schemaName: SchemaName,
  [object, stored]: readonly [JsonObject, JsonObject | undefined],
): readonly Use[] {
  if (!types.isBuiltIn(schemaName)) return [];
  const finder = findersOf(release)[effect];
  const uses = finder.find(schemaName, object, stored);
  if (uses.length === 0) return uses;
  // The Pod template of a StatefulSet is validated from 1.34 on.
  if (effect === 'rejects' && schemaName.endsWith('.StatefulSet') && !release.hasRule(34))
    return [];
  // A ReplicaSet must keep its Deployment's template, or the controller creates new ones endlessly.
  if (stored === undefined) return isOwnedByDeployment(object) ? [] : uses;
  const keyOf = ({ feature }: Use): unknown => feature.gate ?? feature;
  const inUse = new Set(finder.find(schemaName, stored).map(keyOf));
  return uses.filter((use) => !inUse.has(keyOf(use)));
}

/** Returns the fields of a request's body that the schema has, but the release does not know. */
export function findUnknownFields(
  deps: Deps,
  schemaName: SchemaName,
  body: JsonObject,
  stored?: JsonObject,
): UnknownFields | undefined {
  const uses = findNewUses(deps, 'unknown', schemaName, [body, stored]);
  if (uses.length === 0) return undefined;
  const fields = new Map<JsonObject, string[]>();
  for (const { parent, key } of uses) append(fields, parent, key);
  return fields;
}

/** Silently drops the fields whose feature gate is off. */
export function dropDisabledFields(
  deps: Deps,
  schemaName: SchemaName,
  object: JsonObject,
  stored?: JsonObject,
  request?: WriteContext['request'],
): void {
  for (const use of findNewUses(deps, 'drops', schemaName, [object, stored])) {
    const { feature, parent, key, ancestors } = use;
    const mayKeep = feature.isKeptByStatus === true && deps.release.knows(feature);
    if (mayKeep && request !== undefined && isStatusOfClient(request)) continue;
    if (feature.drop === undefined) Reflect.deleteProperty(parent, key);
    else feature.drop(parent, ...ancestors);
  }
}

/**
 * The in-process client does not count, because the simulated kubelet and the controllers rely on
 * the server to drop what the real ones would not send.
 */
const isStatusOfClient = (request: WriteContext['request']): boolean =>
  request.subresource === 'status' && request.value === undefined;

/** Before 1.33, a Pod's /status drops nothing. */
export const keepsDisabledFields = ({ deps, request, resource }: WriteContext): boolean =>
  !deps.release.hasRule(33) && resource.kind === 'Pod' && isStatusOfClient(request);

/** Returns an error for each value and CEL expression that the release rejects. */
export const findRejectedValues = (
  deps: Deps,
  schemaName: SchemaName,
  object: JsonObject,
  stored?: JsonObject,
): FieldError[] =>
  findNewUses(deps, 'rejects', schemaName, [object, stored]).map(
    ({ feature, path, value, description = 'this value' }) => {
      const hint = `${description} ${remedy(feature, deps.release)}`;
      return feature.message === undefined
        ? invalid(path, value, hint)
        : invalid(path, value, feature.message, { hint });
    },
  );

/** Returns what a feature needs, such as `requires Kubernetes 1.33`. */
export function remedy(feature: Feature, release: Release): string {
  const { gate, since, removed = Infinity, replacement } = feature;
  if (replacement !== undefined) return `does not exist in this form; write ${replacement}`;
  if (release.minor >= removed) return `was removed in Kubernetes 1.${removed}`;
  if (gate === undefined) return `requires Kubernetes 1.${since}`;
  const { since: introduced = 0, enabled } = gates[gate];
  return release.minor >= introduced || enabled === undefined
    ? `requires the feature gate ${gate}`
    : `requires Kubernetes 1.${enabled}`;
}
