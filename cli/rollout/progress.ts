// Describes how far a rollout is, in the words of `kubectl rollout status`.
import {
  getInt,
  getObjects,
  getOptionalInt,
  getString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';

export interface Progress {
  readonly isDone: boolean;
  readonly message: string;
}

const waiting = (message: string): Progress => ({ isDone: false, message: `${message}...` });
const done = (message: string): Progress => ({ isDone: true, message });

const statusOf = (workload: KubeObject, field: string): number => getInt(workload, 'status', field);

const isObserved = (workload: KubeObject): boolean =>
  statusOf(workload, 'observedGeneration') >= getInt(workload, 'metadata', 'generation');

/** The function for each kind throws if the rollout cannot finish. */
export const progressByKind = {
  Deployment: deploymentProgress,
  DaemonSet: daemonSetProgress,
  StatefulSet: statefulSetProgress,
};

function deploymentProgress(deployment: KubeObject): Progress {
  const subject = `deployment "${deployment.metadata.name ?? ''}"`;
  if (!isObserved(deployment)) return waiting('Waiting for deployment spec update to be observed');
  const conditions = getObjects(deployment, 'status', 'conditions');
  if (conditions.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
    throw new Error(`${subject} exceeded its progress deadline`);
  const desired = getInt(deployment, 'spec', 'replicas');
  const updated = statusOf(deployment, 'updatedReplicas');
  const old = statusOf(deployment, 'replicas') - updated;
  const available = statusOf(deployment, 'availableReplicas');
  const prefix = `Waiting for ${subject} rollout to finish:`;
  if (updated < desired)
    return waiting(`${prefix} ${updated} out of ${desired} new replicas have been updated`);
  if (old > 0) return waiting(`${prefix} ${old} old replicas are pending termination`);
  if (available < updated)
    return waiting(`${prefix} ${available} of ${updated} updated replicas are available`);
  return done(`${subject} successfully rolled out`);
}

function daemonSetProgress(daemonSet: KubeObject): Progress {
  requireRollingUpdate(daemonSet);
  const subject = `daemon set "${daemonSet.metadata.name ?? ''}"`;
  if (!isObserved(daemonSet)) return waiting('Waiting for daemon set spec update to be observed');
  const desired = statusOf(daemonSet, 'desiredNumberScheduled');
  const updated = statusOf(daemonSet, 'updatedNumberScheduled');
  const available = statusOf(daemonSet, 'numberAvailable');
  const prefix = `Waiting for ${subject} rollout to finish:`;
  if (updated < desired)
    return waiting(`${prefix} ${updated} out of ${desired} new pods have been updated`);
  if (available < desired)
    return waiting(`${prefix} ${available} of ${desired} updated pods are available`);
  return done(`${subject} successfully rolled out`);
}

function statefulSetProgress(statefulSet: KubeObject): Progress {
  requireRollingUpdate(statefulSet);
  if (!isObserved(statefulSet))
    return waiting('Waiting for statefulset spec update to be observed');
  const desired = getInt(statefulSet, 'spec', 'replicas');
  const unready = desired - statusOf(statefulSet, 'readyReplicas');
  if (unready > 0) return waiting(`Waiting for ${unready} pods to be ready`);
  const updated = statusOf(statefulSet, 'updatedReplicas');
  const partitionPath = ['updateStrategy', 'rollingUpdate', 'partition'];
  const partition = getOptionalInt(statefulSet, 'spec', ...partitionPath);
  if (partition !== undefined) {
    const counts = `${updated} out of ${desired - partition}`;
    return updated < desired - partition
      ? waiting(`Waiting for partitioned roll out to finish: ${counts} new pods have been updated`)
      : done(`partitioned roll out complete: ${updated} new pods have been updated...`);
  }
  const revision = getString(statefulSet, 'status', 'updateRevision');
  if (revision !== getString(statefulSet, 'status', 'currentRevision'))
    return waiting(
      `waiting for statefulset rolling update to complete ${updated} pods at revision ${revision}`,
    );
  const current = statusOf(statefulSet, 'currentReplicas');
  return done(`statefulset rolling update complete ${current} pods at revision ${revision}...`);
}

function requireRollingUpdate(workload: KubeObject): void {
  if (getString(workload, 'spec', 'updateStrategy', 'type') !== 'RollingUpdate')
    throw new Error('rollout status is only available for RollingUpdate strategy type');
}
