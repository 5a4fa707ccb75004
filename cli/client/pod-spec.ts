// Finds the Pod spec of a Pod or a workload.
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';

/** Returns the object's own field, not a copy, or undefined for a kind that runs no Pods. */
export function podSpecOf(object: KubeObject): JsonObject | undefined {
  if (object.kind === 'Pod') return getObject(object, 'spec');
  const workload = object.kind === 'CronJob' ? getObject(object, 'spec', 'jobTemplate') : object;
  return getObject(workload, 'spec', 'template', 'spec');
}
