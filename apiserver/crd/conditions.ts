// Helpers for `status.conditions`. There is one condition per type, and its lastTransitionTime
// changes only when its status does.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { children, ensure, text } from '../kinds/validation/field-accessors.js';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

/** Adds or updates a condition. `now` is an RFC 3339 time. Returns true if anything changed. */
export function setCondition(object: KubeObject, now: string, condition: Condition): boolean {
  const conditions = children(object, 'status', 'conditions');
  const old = conditions.find((other) => text(other, 'type') === condition.type);
  if (old !== undefined && isSame(old, condition)) return false;
  const isTurned = old === undefined || text(old, 'status') !== condition.status;
  const { type, status, reason, message } = condition;
  const lastTransitionTime = isTurned ? now : text(old, 'lastTransitionTime');
  const made: JsonObject = { lastTransitionTime, message, reason, status, type };
  const others = conditions.filter((other) => other !== old);
  ensure(object, 'status')['conditions'] =
    old === undefined
      ? [...others, made]
      : conditions.map((other) => (other === old ? made : other));
  return true;
}

/** Removes a condition. Returns true if it was present. */
export function removeCondition(object: KubeObject, type: string): boolean {
  const conditions = children(object, 'status', 'conditions');
  const others = conditions.filter((other) => text(other, 'type') !== type);
  if (others.length === conditions.length) return false;
  ensure(object, 'status')['conditions'] = others;
  return true;
}

/** Compares status, reason and message. Two absent conditions are equivalent. */
export const isSame = (old: JsonObject | undefined, wanted: Condition | undefined): boolean =>
  text(old, 'status') === (wanted?.status ?? '') &&
  text(old, 'reason') === (wanted?.reason ?? '') &&
  text(old, 'message') === (wanted?.message ?? '');
