// Objects stored by an earlier version may have empty strings or lack defaults. Decoding normalizes
// them when a client sends them back, and validation must not treat that as a change.
import { ApiError } from '../apimachinery/api-error.js';
import type { FieldError } from '../apimachinery/validation/field-error.js';
import { cloneJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { readObjectInSteps } from '../schema/read-object.js';
import { ownKind } from './read-body.js';
import type { WriteCall } from './rest-deps.js';

/** Validates an update against `old` and, only if that fails, against its normalized form. */
export async function judgedFairly(
  write: WriteCall,
  old: KubeObject,
  judge: (old: KubeObject) => readonly FieldError[],
): Promise<readonly FieldError[]> {
  const errors = judge(old);
  if (errors.length === 0 || write.resource.isCustom === true) return errors;
  await write.turns.next();
  const now = await asWrittenNow(write, old);
  await write.turns.next();
  const left = now === undefined ? errors : judge(now);
  return left.length < errors.length ? left : errors;
}

/** Returns undefined if the stored object no longer fits its type. */
async function asWrittenNow(
  { rest, resource, turns }: WriteCall,
  old: KubeObject,
): Promise<KubeObject | undefined> {
  const { types, validator } = rest;
  const how = { fieldValidation: 'Ignore', warn: () => undefined } as const;
  const options = { ...ownKind(resource), ...how, types, validator };
  const copy = cloneJson(old);
  await turns.next();
  try {
    const object = await turns.run(readObjectInSteps(copy, [], options));
    await turns.next();
    resource.strategy.applyDefaults?.(object);
    return object;
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}
