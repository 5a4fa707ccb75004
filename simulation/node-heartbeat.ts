// The kubelet's work on its own Node: it reports the Node's status and renews its Lease.
import { formatMicroTime } from '../apiserver/apimachinery/time.ts';
import { findCondition, withCondition, type Node } from '../apiserver/kinds/objects.ts';
import {
  normalEvent,
  type ReconcileContext,
  type Reconciler,
  type Result,
} from '../controllers/framework/reconcile/reconciler.ts';
import { create, remove, update, updateStatus } from '../controllers/framework/reconcile/writes.ts';
import {
  healthyConditions,
  indexAnnotation,
  initialNodeStatus,
  isKubeletRunning,
  isSimulatedNode,
  kubeletIdentity,
  nodeNameAt,
} from './nodes.ts';
import type { Release } from '../apiserver/releases/release.ts';
import type { SimulationSettings } from './settings.ts';

export const leaseNamespace = 'kube-node-lease';
const leaseDurationSeconds = 40;
const renewIntervalMs = 10_000;

/** Completes the status of a new Node, and restores the conditions after an outage. */
function reportNodeStatus(node: Node, { now }: ReconcileContext, release: Release): Result {
  const { name, uid } = node.metadata;
  const ready = findCondition(node.status.conditions, 'Ready');
  // Any other condition was set by a test, and stays until the test changes it.
  if (ready !== undefined && ready.status !== 'Unknown') return {};
  // The upper half of the node network is for Nodes that users create.
  const initial = initialNodeStatus(
    name,
    0x8000 | Number.parseInt(uid.slice(0, 4), 16),
    now,
    release,
  );
  const conditions = healthyConditions.reduce(
    (all, condition) => withCondition(all, { ...condition, lastHeartbeatTime: now }, now),
    node.status.conditions ?? [],
  );
  // Fields that a user has set stay. These two stay only if a kubelet version is reported.
  const { nodeInfo, daemonEndpoints, ...reported } = node.status;
  const status = { ...initial, ...reported, conditions };
  if (nodeInfo?.kubeletVersion) Object.assign(status, { nodeInfo, daemonEndpoints });
  return {
    writes: [updateStatus(node, status)],
    events: [normalEvent(node, 'NodeReady', `Node ${name} status is now: NodeReady`)],
  };
}

export function renewLease(node: Node, { cluster, nowMs }: ReconcileContext): Result {
  const { name, uid } = node.metadata;
  const lease = cluster.get('Lease', leaseNamespace, name);
  const ageMs = nowMs - Date.parse(lease?.spec?.renewTime ?? '');
  if (ageMs >= 0 && ageMs < renewIntervalMs)
    return { requeueAtMs: nowMs - ageMs + renewIntervalMs };
  const spec = { holderIdentity: name, leaseDurationSeconds, renewTime: formatMicroTime(nowMs) };
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }];
  const metadata = { namespace: leaseNamespace, name, ownerReferences };
  const write =
    lease === undefined
      ? create({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec })
      : update({ ...lease, metadata: { ...lease.metadata, ownerReferences }, spec });
  return { writes: [write], requeueAtMs: nowMs + renewIntervalMs };
}

const asKubelet = { kind: 'Node', identity: kubeletIdentity, filter: isKubeletRunning } as const;

export const createNodeStatusReporter = ({ release }: SimulationSettings): Reconciler<'Node'> => ({
  ...asKubelet,
  reconcile: (node, context) => reportNodeStatus(node, context, release),
});

export const nodeLeaseRenewer: Reconciler<'Node'> = {
  ...asKubelet,
  reconcile: renewLease,
  isHeartbeat: true,
};

/** Deletes the Nodes that are left from a start with a higher --simulated-nodes. */
export const createSurplusNodeRemover = ({
  nodeCount,
}: SimulationSettings): Reconciler<'Node'> => ({
  kind: 'Node',
  identity: 'node-controller',
  filter: (node) => {
    const index = Number(node.metadata.annotations?.[indexAnnotation]);
    // A user's copy of a simulated Node has the annotation too, but another name.
    return index > nodeCount && node.metadata.name === nodeNameAt(index) && isSimulatedNode(node);
  },
  reconcile: (node) => ({ writes: [remove(node)] }),
});
