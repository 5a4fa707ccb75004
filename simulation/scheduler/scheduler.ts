// The default scheduler. It binds pending Pods in priority order, and retries an unschedulable Pod
// when something changes that could make it fit. Its state is rebuilt from the objects at startup.
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { authenticatedGroup } from '../../apiserver/apimachinery/user-info.ts';
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import {
  isPodFinished,
  isTerminating,
  withCondition,
  type Node,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watchChanges,
  type Identity,
  type ReconcileContext,
  type Reconciler,
  type Result,
} from '../../controllers/framework/reconcile/reconciler.ts';
import { bind, updateStatus } from '../../controllers/framework/reconcile/writes.ts';
import { semanticDeepEqual } from '../../apiserver/apimachinery/field-accessors.ts';
import { reservedRequestsOf } from '../resources.ts';
import { Placements } from './placements.ts';
import { selectNode } from './select-node.ts';
import { claimNamesOf, planClaims } from './volumes.ts';

const schedulerName = 'default-scheduler';

const identity: Identity = {
  user: { name: 'system:kube-scheduler', uid: '', groups: [authenticatedGroup], extra: {} },
  fieldManager: 'kube-scheduler',
  source: { component: schedulerName },
};

const isSchedulable = (pod: Pod): boolean =>
  pod.spec.nodeName === undefined &&
  (pod.spec.schedulerName ?? schedulerName) === schedulerName &&
  (pod.spec.schedulingGates ?? []).length === 0 &&
  !isTerminating(pod) &&
  !isPodFinished(pod);

export function createScheduler(): Reconciler<'Pod'> {
  const scheduler = new Scheduler();
  const { waitingFor, placements } = scheduler;
  return {
    kind: 'Pod',
    identity,
    filter: isSchedulable,
    priority: (key, cluster) => cluster.get('Pod', undefined, key)?.spec.priority ?? 0,
    concurrency: 64,
    isUnthrottled: true,
    watches: [
      watchChanges('Pod', (before, after) => scheduler.onPodChange(before, after)),
      watchChanges('Node', () => scheduler.onNodeChange()),
      watchChanges('Namespace', () => {
        placements.clearCounters();
        return drain(waitingFor.capacity);
      }),
      ...(['PersistentVolume', 'PersistentVolumeClaim', 'StorageClass'] as const).map((kind) =>
        watchChanges(kind, () => drain(waitingFor.volumes)),
      ),
    ],
    reconcile: (pod, context) => scheduler.schedule(pod, context),
  };
}

/** Empties the set, so that a burst of changes queues each Pod once. */
function drain(keys: Set<string>): string[] {
  const drained = [...keys];
  if (drained.length > 0) keys.clear();
  return drained;
}

class Scheduler {
  readonly placements = new Placements();
  /** The keys of unschedulable Pods, by the kind of change that could make them fit. */
  readonly waitingFor = {
    capacity: new Set<string>(),
    neighbors: new Set<string>(),
    volumes: new Set<string>(),
  };
  /** The UIDs of the pending Pods for which volumes have been chosen. */
  readonly #withChosenVolumes = new Set<string>();
  #nodes: Node[] | undefined;
  #attempts = 0;

  onNodeChange(): string[] {
    this.#nodes = undefined;
    return drain(this.waitingFor.capacity);
  }

  onPodChange(before: Pod | undefined, after: Pod | undefined): string[] {
    const { placements, waitingFor } = this;
    if (before !== undefined && (after === undefined || after.spec.nodeName !== undefined))
      this.#withChosenVolumes.delete(before.metadata.uid);
    if (after === undefined || isPodFinished(after)) {
      const pod = after ?? before;
      if (pod === undefined) return [];
      for (const keys of Object.values(waitingFor)) keys.delete(keyOf(pod));
      return placements.release(pod) ? drain(waitingFor.capacity) : [];
    }
    if (after.spec.nodeName === undefined) return [];
    placements.place(after, after.spec.nodeName);
    // Every waiting Pod is in `capacity`.
    if (waitingFor.capacity.size === 0) return [];
    // A newly bound Pod frees nothing, but can satisfy an affinity or a spread constraint.
    if (before?.spec.nodeName === undefined) return drain(waitingFor.neighbors);
    return hasSameFootprint(before, after) ? [] : drain(waitingFor.capacity);
  }

  schedule(pod: Pod, { cluster, now }: ReconcileContext): Result {
    const { placements, waitingFor } = this;
    const key = keyOf(pod);
    placements.release(pod);
    for (const keys of Object.values(waitingFor)) keys.delete(key);
    const hasChosenVolumes = this.#withChosenVolumes.has(pod.metadata.uid);
    const attempt = { pod, nodes: this.#listNodes(cluster), cluster, placements, hasChosenVolumes };
    const node = selectNode(attempt, this.#attempts++);
    if (typeof node === 'string') {
      this.#wait(pod);
      return markUnschedulable(pod, node, now);
    }
    const { name } = node.metadata;
    // The Pod counts from now on, because other Pods are scheduled while its writes are in flight.
    placements.place(pod, name);
    // A Pod with unbound claims first gets volumes. It is bound in a later attempt.
    const claimWrites = planClaims(attempt, node) ?? [];
    if (claimWrites.length > 0) {
      this.#withChosenVolumes.add(pod.metadata.uid);
      this.#wait(pod);
    }
    const binding = bind(pod, name, {
      onSuccess: () => normalEvent(pod, 'Scheduled', `Successfully assigned ${key} to ${name}`),
      onFailure: ({ message }) =>
        warningEvent(pod, 'FailedScheduling', `Binding rejected: ${message}`),
    });
    // After a failed write, the retry releases the placement.
    return { writes: claimWrites.length > 0 ? claimWrites : [binding] };
  }

  #wait(pod: Pod): void {
    const { capacity, neighbors, volumes } = this.waitingFor;
    const { affinity, topologySpreadConstraints } = pod.spec;
    const key = keyOf(pod);
    capacity.add(key);
    if (affinity?.podAffinity ?? topologySpreadConstraints) neighbors.add(key);
    if (claimNamesOf(pod).length > 0) volumes.add(key);
  }

  #listNodes(cluster: ClusterView): readonly Node[] {
    // Comparing lengths first puts node-2 before node-10.
    return (this.#nodes ??= cluster
      .list('Node')
      .sort(
        ({ metadata: { name: a } }, { metadata: { name: b } }) =>
          a.length - b.length || (a < b ? -1 : 1),
      ));
  }
}

/** Returns true if the change to a bound Pod cannot affect where other Pods fit. */
const hasSameFootprint = (before: Pod, after: Pod): boolean =>
  isTerminating(before) === isTerminating(after) &&
  semanticDeepEqual(before.metadata.labels, after.metadata.labels) &&
  (after.metadata.generation === 1 ||
    [...reservedRequestsOf(before).values()].join() ===
      [...reservedRequestsOf(after).values()].join());

function markUnschedulable(pod: Pod, message: string, now: string): Result {
  const condition = {
    type: 'PodScheduled',
    observedGeneration: pod.metadata.generation,
    status: 'False',
    reason: 'Unschedulable',
    message,
  };
  const conditions = withCondition(pod.status.conditions, condition, now);
  const onSuccess = () => warningEvent(pod, 'FailedScheduling', message);
  return { writes: [updateStatus(pod, { ...pod.status, conditions }, { onSuccess })] };
}
