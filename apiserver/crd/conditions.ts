// Helpers for `status.conditions`. There is one condition per type, and its lastTransitionTime
// changes only when its status does.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import { getObjects, getOrCreateObject, getString } from '../apimachinery/field-accessors.ts';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}

/** Adds or updates a condition. `now` is an RFC 3339 time. Returns true if anything changed. */
export function setCondition(object: KubeObject, now: string, condition: Condition): boolean {
  const conditions = getObjects(object, 'status', 'conditions');
  const old = conditions.find((other) => getString(other, 'type') === condition.type);
  if (old !== undefined && isEquivalentCondition(old, condition)) return false;
  const hasTransitioned = old === undefined || getString(old, 'status') !== condition.status;
  const { type, status, reason, message, observedGeneration } = condition;
  const lastTransitionTime = hasTransitioned ? now : getString(old, 'lastTransitionTime');
  const updated: JsonObject = { lastTransitionTime, message, reason, status, type };
  if (observedGeneration !== undefined) updated['observedGeneration'] = observedGeneration;
  const others = conditions.filter((other) => other !== old);
  getOrCreateObject(object, 'status')['conditions'] =
    old === undefined
      ? [...others, updated]
      : conditions.map((other) => (other === old ? updated : other));
  return true;
}

/** Removes a condition. Returns true if it was present. */
export function removeCondition(object: KubeObject, type: string): boolean {
  const conditions = getObjects(object, 'status', 'conditions');
  const others = conditions.filter((other) => getString(other, 'type') !== type);
  if (others.length === conditions.length) return false;
  getOrCreateObject(object, 'status')['conditions'] = others;
  return true;
}

/** Compares status, reason and message. Two absent conditions are equivalent. */
export const isEquivalentCondition = (
  old: JsonObject | undefined,
  desired: Condition | undefined,
): boolean =>
  getString(old, 'status') === (desired?.status ?? '') &&
  getString(old, 'reason') === (desired?.reason ?? '') &&
  getString(old, 'message') === (desired?.message ?? '');
