// Strategy helpers for kinds with a status subresource. Status is cleared on create and preserved
// on updates to the main resource.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { Strategy } from '../resource.js';
import { againstOld, facts } from './validators.js';
import { child, copyField, integer, optionalInteger } from './field-accessors.js';
import { notNegative } from './value-validators.js';

/** `zero` holds the counters that are serialized even when they are 0. */
export const clearStatus =
  (zero: JsonObject = {}) =>
  (object: KubeObject): void => {
    object['status'] = { ...zero };
  };

export function keepStatus(object: KubeObject, old: KubeObject): void {
  copyField(object, old, 'status');
}

/** Returns `prepareForCreate` and `prepareForUpdate` for a kind that only needs status handling. */
export const withStatus = (
  zero: JsonObject = {},
): Pick<Strategy, 'prepareForCreate' | 'prepareForUpdate'> => ({
  prepareForCreate: clearStatus(zero),
  prepareForUpdate: keepStatus,
});

/** A counter, the counter that it must not exceed, and the error message. */
type Part = readonly [field: string, whole: string, why: string];

/**
 * Builds a validator for a workload's status counters. No counter may be negative or exceed its
 * bound, and `collisionCount` may not decrease.
 */
export function checkCounters(fields: readonly string[], parts: readonly Part[] = []) {
  const counters = facts(Object.fromEntries(fields.map((field) => [field, notNegative])));
  return againstOld((object, at) => {
    at.check('status', object['status'], counters);
    const status = child(object, 'status');
    for (const [field, whole, why] of parts)
      if (integer(status, field) > integer(status, whole))
        at.invalid(`status.${field}`, integer(status, field), why);
    const collisions = integer(status, 'collisionCount');
    const before = optionalInteger(at.scope, 'status', 'collisionCount');
    if (status !== undefined && before !== undefined && collisions < before)
      at.invalid('status.collisionCount', collisions, 'cannot be decremented');
  });
}

const overReplicas = 'cannot be greater than status.replicas';

/** Bounds each of these counters by `status.replicas`. */
export const ofReplicas = (...fields: readonly string[]): readonly Part[] =>
  fields.map((field) => [field, 'replicas', overReplicas]);

export const availableAreReady = (why: string): Part => ['availableReplicas', 'readyReplicas', why];
