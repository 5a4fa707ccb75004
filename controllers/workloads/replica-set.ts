// The ReplicaSet and ReplicationController controllers, which keep a number of Pods running.
import type { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { compileSelector } from '../framework/reconcile/object-cache.ts';
import {
  findCondition,
  isPodFinished,
  isPodReady,
  isTerminating,
  type Objects,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import {
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../framework/reconcile/reconciler.ts';
import { updateStatus, type Write } from '../framework/reconcile/writes.ts';
import { byAge, findDependents, watchOrphans } from './ownership.ts';
import { availabilityOf, createPod, deletePod, isPodActive, maxPodWritesPerPass } from './pods.ts';

type Replicated = Objects['ReplicaSet' | 'ReplicationController'];
type Conditions = Replicated['status']['conditions'];

export const replicaSetController: Reconciler<'ReplicaSet'> = {
  kind: 'ReplicaSet',
  identity: 'replicaset-controller',
  owns: ['Pod'],
  watches: [watchOrphans('Pod', 'ReplicaSet')],
  reconcile,
};

export const replicationController: Reconciler<'ReplicationController'> = {
  kind: 'ReplicationController',
  identity: 'replication-controller',
  owns: ['Pod'],
  watches: [watchOrphans('Pod', 'ReplicationController')],
  reconcile,
};

function reconcile(set: Replicated, { cluster, nowMs, now }: ReconcileContext): Result {
  const { owned, transfers } = findDependents(cluster, set, 'Pod');
  if (transfers.length > 0) return { writes: transfers };
  const pods = owned.filter(isPodActive);
  const shortfall = isTerminating(set) ? 0 : (set.spec.replicas ?? 1) - pods.length;
  const { isAvailable, nextChangeMs } = availabilityOf(pods, set.spec, nowMs);
  const templateLabels = compileSelector({ matchLabels: set.spec.template?.metadata?.labels });
  const terminating = owned.filter((pod) => isTerminating(pod) && !isPodFinished(pod));
  const status = {
    replicas: pods.length,
    fullyLabeledReplicas: pods.filter((pod) => templateLabels.matches(pod.metadata.labels)).length,
    readyReplicas: pods.filter(isPodReady).length,
    availableReplicas: pods.filter(isAvailable).length,
    ...(set.kind === 'ReplicaSet' && { terminatingReplicas: terminating.length }),
    observedGeneration: set.metadata.generation,
  };
  const reason = shortfall > 0 ? 'FailedCreate' : 'FailedDelete';
  return {
    writes: scale(set, pods, shortfall),
    andThen: (error) => ({
      writes: [updateStatus(set, { ...status, conditions: withFailure(set, reason, error, now) })],
    }),
    requeueAtMs: nextChangeMs,
  };
}

function scale(set: Replicated, pods: readonly Pod[], shortfall: number): Write[] {
  const count = Math.min(Math.abs(shortfall), maxPodWritesPerPass);
  if (shortfall >= 0)
    return Array.from({ length: count }, () => createPod(set, set.spec.template ?? {}));
  return inDeletionOrder(pods)
    .slice(0, count)
    .map((pod) => deletePod(set, pod));
}

/** Sorts the Pods whose loss matters least to the front. */
function inDeletionOrder(pods: readonly Pod[]): Pod[] {
  const podsPerNode = new Map<string | undefined, number>();
  for (const { spec } of pods)
    podsPerNode.set(spec.nodeName, (podsPerNode.get(spec.nodeName) ?? 0) + 1);
  const ranked = pods.map((pod) => ({
    pod,
    // The first value that differs decides, and the Pod with the lower one is deleted first.
    values: [
      Number(pod.spec.nodeName !== undefined),
      // Pending gives -1, so the order is Pending, Unknown, Running.
      ['Unknown', 'Running'].indexOf(pod.status.phase ?? ''),
      Number(isPodReady(pod)),
      Number(pod.metadata.annotations?.['controller.kubernetes.io/pod-deletion-cost']) || 0,
      -(podsPerNode.get(pod.spec.nodeName) ?? 0),
    ],
  }));
  ranked.sort(
    (a, b) =>
      a.values
        .map((value, position) => value - (b.values[position] ?? 0))
        .find((order) => order !== 0) ?? byAge(b.pod, a.pod),
  );
  return ranked.map(({ pod }) => pod);
}

/**
 * Keeps the first failure. Each message names another generated Pod, so recording every one would
 * change the status, and trigger the next attempt without any backoff.
 */
function withFailure(
  { status: { conditions = [] } }: Replicated,
  reason: string,
  error: ApiError | undefined,
  now: string,
): Conditions {
  const type = 'ReplicaFailure';
  if (error === undefined) return conditions.filter((condition) => condition.type !== type);
  if (findCondition(conditions, type) !== undefined) return conditions;
  const { message } = error;
  return [...conditions, { type, status: 'True', lastTransitionTime: now, reason, message }];
}
