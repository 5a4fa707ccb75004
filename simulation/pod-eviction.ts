// Removes Pods from Nodes that cannot run them, which are Nodes with a NoExecute taint and deleted
// Nodes, and ends the terminating Pods that no kubelet will end.
import { secondsToMs } from '../apiserver/apimachinery/int64.ts';
import { keyOf } from '../apiserver/apimachinery/object-key.ts';
import { tolerates } from '../controllers/framework/reconcile/node-matching.ts';
import {
  findCondition,
  isPodFinished,
  isTerminating,
  withCondition,
  type Node,
  type Pod,
} from '../apiserver/kinds/objects.ts';
import {
  normalEvent,
  watch,
  watchChanges,
  type Reconciler,
} from '../controllers/framework/reconcile/reconciler.ts';
import { patch, remove, type Write } from '../controllers/framework/reconcile/writes.ts';
import { isSimulatedNode } from './nodes.ts';

type Taint = NonNullable<Node['spec']['taints']>[number];

/** Returns a status patch. It lets a Job's failure policy tell a disruption from a failure. */
function markDisrupted(pod: Pod, reason: string, message: string, now: string) {
  const condition = { type: 'DisruptionTarget', status: 'True', reason, message };
  const conditions = withCondition(pod.status.conditions, condition, now);
  return { conditions: conditions.filter(({ type }) => type === condition.type) };
}

const patchStatus = (pod: Pod, status: Pod['status']): Write =>
  patch(pod, { status }, { subresource: 'status' });

const evictingTaints = (node: Node | undefined): Taint[] =>
  node?.spec.taints?.filter(({ effect }) => effect === 'NoExecute') ?? [];

/** How long a Pod tolerates the NoExecute taints of its Node. */
type Tolerance =
  | { readonly type: 'none' }
  | { readonly type: 'limited'; readonly durationMs: number }
  | { readonly type: 'forever' };

/** The taint that the Pod tolerates for the shortest time decides. */
function toleranceOf({ spec }: Pod, taints: readonly Taint[]): Tolerance {
  const limitsInSeconds: number[] = [];
  for (const taint of taints) {
    const toleration = spec.tolerations?.find((each) => tolerates(each, taint));
    if (toleration === undefined) return { type: 'none' };
    if (toleration.tolerationSeconds !== undefined)
      limitsInSeconds.push(toleration.tolerationSeconds);
  }
  if (limitsInSeconds.length === 0) return { type: 'forever' };
  return { type: 'limited', durationMs: Math.min(...limitsInSeconds.map(secondsToMs)) };
}

export function createTaintEvictionController(): Reconciler<'Node'> {
  /**
   * The eviction times of each Node's Pods with a limited tolerance, by UID. A toleration counts from when the Pod and the
   * taint are first seen together, whatever the taint's `timeAdded`.
   */
  const schedules = new Map<string, ReadonlyMap<string, number>>();
  return {
    kind: 'Node',
    identity: 'node-controller',
    component: 'taint-eviction-controller',
    watches: [
      watch('Pod', ({ spec: { nodeName = '' } }, cluster) =>
        evictingTaints(cluster.get('Node', undefined, nodeName)).length > 0 ? [nodeName] : [],
      ),
    ],
    reconcileMissing: ({ name }) => {
      schedules.delete(name);
      return {};
    },
    reconcile: (node, { cluster, nowMs, now }) => {
      const { name } = node.metadata;
      const taints = evictingTaints(node);
      const earlier = schedules.get(name);
      if (taints.length === 0 && earlier === undefined) return {};
      const pods = cluster.podsOnNode(name).filter((pod) => !isEvicted(pod));
      const schedule = new Map<string, number>();
      const due: Pod[] = [];
      const canceled: Pod[] = [];
      for (const pod of pods) {
        const tolerance = toleranceOf(pod, taints);
        const scheduledMs = earlier?.get(pod.metadata.uid);
        if (tolerance.type === 'limited') {
          // A scheduled eviction can be canceled, but another `tolerationSeconds` does not move it.
          const evictAtMs = scheduledMs ?? nowMs + tolerance.durationMs;
          schedule.set(pod.metadata.uid, evictAtMs);
          if (evictAtMs <= nowMs) due.push(pod);
          continue;
        }
        if (scheduledMs !== undefined) canceled.push(pod);
        if (tolerance.type === 'none') due.push(pod);
      }
      if (taints.length === 0) schedules.delete(name);
      else schedules.set(name, schedule);
      const message = 'Taint manager: deleting due to NoExecute taint';
      return {
        writes: [
          ...due.map((pod) =>
            patchStatus(pod, markDisrupted(pod, 'DeletionByTaintManager', message, now)),
          ),
          ...due.map((pod) =>
            remove(pod, { onSuccess: () => evictionEvent(pod, 'Marking for deletion') }),
          ),
        ],
        events: canceled.map((pod) => evictionEvent(pod, 'Cancelling deletion of')),
        requeueAtMs: nextAfter(nowMs, [...schedule.values()]),
      };
    },
  };
}

/** Returns Infinity if no time is in the future, which `requeueAtMs` takes as no requeue. */
const nextAfter = (nowMs: number, timesMs: readonly number[]): number =>
  Math.min(...timesMs.filter((atMs) => atMs > nowMs));

const isEvicted = (pod: Pod): boolean =>
  isTerminating(pod) && findCondition(pod.status.conditions, 'DisruptionTarget')?.status === 'True';

const evictionEvent = (pod: Pod, action: string) =>
  normalEvent(pod, 'TaintManagerEviction', `${action} Pod ${keyOf(pod)}`);

/** A Pod may be created before its Node, and a real kubelet may register its Node again. */
const missingNodeGraceMs = 40_000;

const alreadyPassedMs = 0;

const isOutOfService = ({ spec, status }: Node): boolean =>
  findCondition(status.conditions, 'Ready')?.status !== 'True' &&
  spec.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service') === true;

function forceDelete(pods: readonly Pod[], statusOf: (pod: Pod) => Pod['status']): Write[] {
  const running = pods.filter((pod) => !isPodFinished(pod));
  const present = pods.filter(({ metadata }) => metadata.deletionGracePeriodSeconds !== 0);
  return [
    ...running.map((pod) => patchStatus(pod, { ...statusOf(pod), phase: 'Failed' })),
    ...present.map((pod) => remove(pod, { gracePeriodSeconds: 0 })),
  ];
}

/** Fails a Pod that was deleted before it had a Node. Its Job may be waiting for a final phase. */
export const unscheduledPodCollector: Reconciler<'Pod'> = {
  kind: 'Pod',
  identity: 'pod-garbage-collector',
  filter: (pod) => pod.spec.nodeName === undefined && isTerminating(pod),
  reconcile: (pod) => ({ writes: forceDelete([pod], () => ({})) }),
};

/** Deletes the Pods whose termination no kubelet will confirm. */
export function createPodGarbageCollector(): Reconciler<'Node'> {
  /** When to delete the started Pods of each missing Node. A simulated Node has no grace period. */
  const deadlines = new Map<string, number>();
  return {
    kind: 'Node',
    identity: 'pod-garbage-collector',
    watches: [
      watchChanges('Node', (before, after) => {
        if (after !== undefined) deadlines.delete(after.metadata.name);
        else if (isSimulatedNode(before)) deadlines.set(before.metadata.name, alreadyPassedMs);
        return [];
      }),
      watch('Pod', ({ spec: { nodeName } }, cluster) => {
        if (nodeName === undefined) return [];
        const node = cluster.get('Node', undefined, nodeName);
        return node === undefined || isOutOfService(node) ? [nodeName] : [];
      }),
    ],
    reconcile: (node, { cluster }) => {
      const pods = isOutOfService(node) ? cluster.podsOnNode(node.metadata.name) : [];
      return { writes: forceDelete(pods.filter(isTerminating), () => ({})) };
    },
    reconcileMissing: ({ name }, { cluster, nowMs, now }) => {
      const pods = cluster.podsOnNode(name);
      const deadlineMs = deadlines.get(name) ?? nowMs + missingNodeGraceMs;
      if (pods.length === 0) deadlines.delete(name);
      else deadlines.set(name, deadlineMs);
      const deleteAtMs = ({ metadata, status }: Pod): number =>
        status.startTime ? deadlineMs : Date.parse(metadata.creationTimestamp) + missingNodeGraceMs;
      return {
        writes: forceDelete(
          pods.filter((pod) => deleteAtMs(pod) <= nowMs),
          (pod) => markDisrupted(pod, 'DeletionByPodGC', 'PodGC: node no longer exists', now),
        ),
        requeueAtMs: nextAfter(nowMs, pods.map(deleteAtMs)),
      };
    },
  };
}
