// Conditions of a StorageVersionMigration and of the CRD that it migrates.
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';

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
  const conditions = [...getObjects(status, 'conditions')];
  const index = conditions.findIndex((other) => getString(other, 'type') === condition.type);
  const old = conditions[index];
  const hasTransitioned = old === undefined || getString(old, 'status') !== condition.status;
  const updated: JsonObject = {
    ...condition,
    lastTransitionTime: hasTransitioned ? now : getString(old, 'lastTransitionTime'),
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
  };
  if (index < 0) return [...conditions, updated];
  return conditions.with(index, updated);
}
