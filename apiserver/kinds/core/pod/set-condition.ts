// Sets the conditions that the server itself gives a Pod, as upstream's `UpdatePodCondition` does.
import { getObject, getObjects } from '../../../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';

/**
 * Makes a condition true. An existing one keeps its position, and its time if it was true already.
 * The status is replaced with a copy, because the stored Pod may share it.
 */
export function setPodCondition(
  pod: KubeObject,
  type: string,
  now: string,
  details?: JsonObject,
): void {
  const conditions = getObjects(pod, 'status', 'conditions');
  const old = conditions.find((condition) => condition['type'] === type);
  const lastTransitionTime = old?.['status'] === 'True' ? (old['lastTransitionTime'] ?? null) : now;
  const next = { type, status: 'True', lastProbeTime: null, lastTransitionTime, ...details };
  pod['status'] = {
    ...getObject(pod, 'status'),
    conditions:
      old === undefined ? [...conditions, next] : conditions.with(conditions.indexOf(old), next),
  };
}
