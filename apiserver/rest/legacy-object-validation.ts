// Objects stored by an earlier version may have empty strings or lack defaults. Decoding normalizes
// them when a client sends them back, and validation must not treat that as a change.
import { ApiError, qualifiedName } from '../apimachinery/api-error.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import { cloneJson } from '../apimachinery/json/json.ts';
import { type KubeObject, parseApiVersion } from '../apimachinery/kube-object.ts';
import { readObjectInSteps } from '../schema/read-object.ts';
import { ownKind } from './read-body.ts';
import type { WriteContext } from './write-context.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import { podSpecPaths } from '../kinds/core/pod/privileged.ts';
import type { WriteAttempt } from './write-stages.ts';

/** Validates an update against `old` and, only if that fails, against its normalized form. */
export function* validateAgainstNormalizedOld(
  write: WriteContext,
  old: KubeObject,
  validate: (old: KubeObject) => readonly FieldError[],
): Incremental<readonly FieldError[]> {
  const errors = validate(old);
  if (errors.length === 0 || write.resource.isCustom === true) return errors;
  yield;
  const normalized = yield* normalize(write, old);
  yield;
  const remaining = normalized === undefined ? errors : validate(normalized);
  return remaining.length < errors.length ? remaining : errors;
}

/** Returns undefined if the stored object no longer fits its type. */
function* normalize(
  { deps, resource }: WriteContext,
  old: KubeObject,
): Incremental<KubeObject | undefined> {
  const { types, validator } = deps;
  const how = { fieldValidation: 'Ignore', warn: () => undefined } as const;
  const options = { ...ownKind(resource), ...how, types, validator };
  const copy = cloneJson(old);
  yield;
  try {
    const object = yield* readObjectInSteps(copy, [], options);
    yield;
    resource.strategy.applyDefaults?.(object);
    return object;
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

/** The fields of a Pod or Job template in which frontdesk 0.4.0 accepted invalid values. */
const formerlyUnchecked: ReadonlySet<string> = new Set([
  'cachingMode',
  'completionMode',
  'fsGroupChangePolicy',
  'kind',
  'mountPropagation',
  'nodeAffinityPolicy',
  'nodeTaintsPolicy',
  'os',
  'podReplacementPolicy',
  'preemptionPolicy',
  'recursiveReadOnly',
  'runtimeClassName',
  'supplementalGroupsPolicy',
]);

const fieldName = ({ field }: FieldError): string => field.slice(field.lastIndexOf('.') + 1);
const errorKey = (error: FieldError): string => `${fieldName(error)} ${error.message}`;

/**
 * Clears the errors of a new object if it has inherited all of them from its controller's stored
 * template. Otherwise a workload that an earlier version accepted could not replace its Pods.
 */
export function tolerateInheritedErrors(attempt: WriteAttempt): Promise<void> | undefined {
  const { write, object, errors } = attempt;
  if (errors.length === 0 || !errors.every((error) => formerlyUnchecked.has(fieldName(error))))
    return undefined;
  return findControllerErrors(write, object).then((found) => {
    const inherited = new Set(found.map(errorKey));
    if (errors.every((error) => inherited.has(errorKey(error)))) attempt.errors = [];
  });
}

async function findControllerErrors(
  { deps }: WriteContext,
  { metadata }: KubeObject,
): Promise<FieldError[]> {
  const reference = metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (reference === undefined) return [];
  const { group, version } = parseApiVersion(reference.apiVersion);
  const resource = deps.resources.findKind(group, version, reference.kind);
  if (resource === undefined || !podSpecPaths.has(qualifiedName(resource))) return [];
  const entry = await deps.storage
    .for(resource)
    .get(metadata.namespace, reference.name, { type: 'fresh' });
  const owner = entry?.read();
  if (owner?.metadata.uid !== reference.uid) return [];
  return resource.strategy.validate?.(owner, deps.release) ?? [];
}
