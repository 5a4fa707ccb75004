// Conditions of a migration and of the definition that it is for.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { children, text } from '../../kinds/validation/field-accessors.js';

export interface MetaCondition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
}

/** Those of a status with this one in its place; its time changes when its status does. `now`: RFC 3339. */
export function conditionsWith(
  status: JsonObject,
  { observedGeneration, ...condition }: MetaCondition,
  now: string,
): JsonObject[] {
  const conditions = [...children(status, 'conditions')];
  const at = conditions.findIndex((other) => text(other, 'type') === condition.type);
  const old = conditions[at];
  const isTurned = old === undefined || text(old, 'status') !== condition.status;
  const made: JsonObject = {
    ...condition,
    lastTransitionTime: isTurned ? now : text(old, 'lastTransitionTime'),
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
  };
  if (at < 0) return [...conditions, made];
  return conditions.with(at, made);
}
