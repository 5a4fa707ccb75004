// The node lifecycle controller. It marks a stopped Node and its Pods as not ready, without the
// grace period of a real cluster, and keeps the taints of every Node in line with its conditions.
import { findCondition, isPodReady, withCondition, type Node } from '../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../controllers/framework/reconcile/reconciler.ts';
import { update, updateStatus, type Write } from '../controllers/framework/reconcile/writes.ts';
import { healthyConditions, isKubeletRunning, isSimulatedNode } from './nodes.ts';

const hasCondition = (type: string, status: string) => (node: Node) =>
  findCondition(node.status.conditions, type)?.status === status;

/** A Node that has never reported keeps the not-ready taint that admission gave it. */
const hasNeverReported = (node: Node): boolean => !findCondition(node.status.conditions, 'Ready');

const taintRules = (
  [
    [
      'not-ready',
      'NoSchedule',
      (node) => hasNeverReported(node) || hasCondition('Ready', 'False')(node),
    ],
    ['not-ready', 'NoExecute', hasCondition('Ready', 'False')],
    ['unreachable', 'NoSchedule', hasCondition('Ready', 'Unknown')],
    ['unreachable', 'NoExecute', hasCondition('Ready', 'Unknown')],
    ['memory-pressure', 'NoSchedule', hasCondition('MemoryPressure', 'True')],
    ['disk-pressure', 'NoSchedule', hasCondition('DiskPressure', 'True')],
    ['pid-pressure', 'NoSchedule', hasCondition('PIDPressure', 'True')],
    ['network-unavailable', 'NoSchedule', hasCondition('NetworkUnavailable', 'True')],
    ['unschedulable', 'NoSchedule', (node) => node.spec.unschedulable === true],
  ] satisfies [string, string, (node: Node) => boolean][]
).map(([name, effect, applies]) => ({ key: `node.kubernetes.io/${name}`, effect, applies }));

export function reconcileNodeLifecycle(node: Node, { cluster, now }: ReconcileContext): Result {
  const { name } = node.metadata;
  if (!isSimulatedNode(node) || isKubeletRunning(node))
    return { writes: [updateTaints(node, now)] };
  if (!hasCondition('Ready', 'Unknown')(node)) return markUnreachable(node, now);
  const podWrites = cluster
    .podsOnNode(name)
    .filter(isPodReady)
    .map((pod) => {
      const conditions = withCondition(
        pod.status.conditions,
        { type: 'Ready', status: 'False' },
        now,
      );
      const onSuccess = () => warningEvent(pod, 'NodeNotReady', 'Node is not ready');
      return updateStatus(pod, { ...pod.status, conditions }, { onSuccess });
    });
  return { writes: [updateTaints(node, now), ...podWrites] };
}

function markUnreachable(node: Node, now: string): Result {
  const unknown = {
    status: 'Unknown',
    reason: 'NodeStatusUnknown',
    message: 'Kubelet stopped posting node status.',
  };
  const conditions = healthyConditions.reduce(
    (all, { type }) => withCondition(all, { ...findCondition(all, type), type, ...unknown }, now),
    node.status.conditions ?? [],
  );
  const message = `Node ${node.metadata.name} status is now: NodeNotReady`;
  return {
    writes: [updateStatus(node, { ...node.status, conditions })],
    events: [normalEvent(node, 'NodeNotReady', message)],
  };
}

function updateTaints(node: Node, now: string): Write | undefined {
  const { taints: old = [] } = node.spec;
  let taints = old;
  for (const { key, effect, applies } of taintRules) {
    const taint = taints.find((other) => other.key === key && other.effect === effect);
    if (applies(node) === (taint !== undefined)) continue;
    taints = taint
      ? taints.filter((other) => other !== taint)
      : [...taints, { key, effect, timeAdded: now }];
  }
  return taints === old ? undefined : update({ ...node, spec: { ...node.spec, taints } });
}

export const nodeLifecycleController: Reconciler<'Node'> = {
  kind: 'Node',
  identity: 'node-controller',
  reconcile: reconcileNodeLifecycle,
};
