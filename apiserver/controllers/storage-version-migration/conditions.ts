// Conditions of a StorageVersionMigration and of the CRD that it migrates.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { children, text } from '../../kinds/validation/field-accessors.js';

export interface MetaCondition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
}

/**
 * Returns the status's conditions with this one added or replaced. lastTransitionTime becomes
 * `now`, an RFC 3339 time, only if the condition's status changes.
 */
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
