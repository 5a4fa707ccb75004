// Objects stored by an earlier version may have empty strings or lack defaults. Decoding normalizes
// them when a client sends them back, and validation must not treat that as a change.
import { ApiError } from '../apimachinery/api-error.js';
import type { FieldError } from '../apimachinery/validation/field-error.js';
import { cloneJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { readObjectInSteps } from '../schema/read-object.js';
import { ownKind } from './read-body.js';
import type { WriteContext } from './write-context.js';
import type { Incremental } from '../apimachinery/incremental.js';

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
