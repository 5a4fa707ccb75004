// Conditions in an object's status: one a type, its time the last change of its status.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { children, ensure, text } from '../kinds/validation/field-accessors.js';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

/** `now` is RFC 3339. Returns whether anything changed. */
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

/** Returns whether there was one. */
export function removeCondition(object: KubeObject, type: string): boolean {
  const conditions = children(object, 'status', 'conditions');
  const others = conditions.filter((other) => text(other, 'type') !== type);
  if (others.length === conditions.length) return false;
  ensure(object, 'status')['conditions'] = others;
  return true;
}

/** Whether the one that is there says what is to be said; both may be absent. */
export const isSame = (old: JsonObject | undefined, wanted: Condition | undefined): boolean =>
  text(old, 'status') === (wanted?.status ?? '') &&
  text(old, 'reason') === (wanted?.reason ?? '') &&
  text(old, 'message') === (wanted?.message ?? '');
