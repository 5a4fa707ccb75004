// Strategy helpers for kinds with a status subresource. Status is cleared on create and preserved
// on updates to the main resource.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { Strategy } from '../resource.ts';
import { createUpdateValidator, objectValidator } from './validators.ts';
import {
  getObject,
  copyField,
  getInt,
  getOptionalInt,
  getObjects,
} from '../../apimachinery/field-accessors.ts';
import { notNegative } from './value-validators.ts';

export const isConditionTrue = (object: JsonObject, type: string): boolean =>
  getObjects(object, 'status', 'conditions').some(
    (condition) => condition['type'] === type && condition['status'] === 'True',
  );

/** `zeroCounters` holds the counters that are serialized even when they are 0. */
export const clearStatus =
  (zeroCounters: JsonObject = {}) =>
  (object: KubeObject): void => {
    object['status'] = { ...zeroCounters };
  };

export function keepStatus(object: KubeObject, old: KubeObject): void {
  copyField(object, old, 'status');
}

/** Returns `prepareForCreate` and `prepareForUpdate` for a kind that only needs status handling. */
export const withStatus = (
  zeroCounters: JsonObject = {},
): Pick<Strategy, 'prepareForCreate' | 'prepareForUpdate'> => ({
  prepareForCreate: clearStatus(zeroCounters),
  prepareForUpdate: keepStatus,
});

/** A counter, the counter that it must not exceed, and the error message. */
type CounterBound = readonly [field: string, boundField: string, detail: string];

/**
 * Builds a validator for a workload's status counters. No counter may be negative or exceed its
 * bound, and `collisionCount` may not decrease.
 */
export function statusCountersValidator(
  fields: readonly string[],
  bounds: readonly CounterBound[] = [],
) {
  const counters = objectValidator(Object.fromEntries(fields.map((field) => [field, notNegative])));
  return createUpdateValidator((object, ctx) => {
    ctx.check('status', object['status'], counters);
    const status = getObject(object, 'status');
    for (const [field, total, detail] of bounds)
      if (getInt(status, field) > getInt(status, total))
        ctx.invalid(`status.${field}`, getInt(status, field), detail);
    const collisions = getInt(status, 'collisionCount');
    const before = getOptionalInt(ctx.old, 'status', 'collisionCount');
    if (status !== undefined && before !== undefined && collisions < before)
      ctx.invalid('status.collisionCount', collisions, 'cannot be decremented');
  });
}

const exceedsReplicasMessage = 'cannot be greater than status.replicas';

/** Bounds each of these counters by `status.replicas`. */
export const boundedByReplicas = (...fields: readonly string[]): readonly CounterBound[] =>
  fields.map((field) => [field, 'replicas', exceedsReplicasMessage]);

export const availableBoundedByReady = (detail: string): CounterBound => [
  'availableReplicas',
  'readyReplicas',
  detail,
];
