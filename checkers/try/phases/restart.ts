// Restarts a workload as `kubectl rollout restart` does: by changing an annotation of its Pod
// template. `frontdesk try` uses this to see whether a rollout can finish. The `Trial` is its
// current run, and an `Entry` holds the workload's object.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import {
  getBool,
  getInt,
  getOptionalInt,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { nameOf, type Entry } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';
import type { Readiness } from '../types.js';

/** Returns why a restart would replace no Pod of the workload, or would show nothing new. */
export function findRestartObstacle(
  { object }: Entry,
  readiness: Readiness | undefined,
): string | undefined {
  if (readiness?.ready !== true) return 'it was not ready';
  if (getBool(object, 'spec', 'paused')) return 'it is paused';
  if (getString(object, 'spec', 'updateStrategy', 'type') === 'OnDelete')
    return 'its strategy is OnDelete';
  // A DaemonSet has no `spec.replicas`, so its status gives the number of Pods.
  const replicas =
    getOptionalInt(object, 'spec', 'replicas') ??
    getInt(object, 'status', 'desiredNumberScheduled');
  if (replicas === 0) return 'it has no Pods';
  const partition = getInt(object, 'spec', 'updateStrategy', 'rollingUpdate', 'partition');
  return partition >= replicas ? 'its partition holds back all Pods' : undefined;
}

/** Resolves to false, and reports the workload, if the server rejects the change. */
export async function restartWorkload(trial: Trial, workload: Entry): Promise<boolean> {
  const restartedAt = new Date(trial.clock.now()).toISOString();
  const annotations = { 'kubectl.kubernetes.io/restartedAt': restartedAt };
  const patch = { spec: { template: { metadata: { annotations } } } };
  try {
    await trial.client.patch(workload.object, patch, { fieldManager: 'kubectl-rollout' });
    return true;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const message = `the restart was rejected: ${error.message}`;
    trial.report([{ rule: 'rollout-stuck', object: nameOf(workload), message }]);
    return false;
  }
}
