// The kubelet of all simulated Nodes. It decides when to run a Pod's state machine, and allocates
// Pod addresses.
import { keyFor, keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { ClusterView, Index } from '../../controllers/framework/reconcile/object-cache.ts';
import {
  isPodFinished,
  type Node,
  type Observed,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import {
  watch,
  watchChanges,
  type Reconciler,
  type Watch,
} from '../../controllers/framework/reconcile/reconciler.ts';
import { planPod } from '../behaviors/plan.ts';
import { formatIpv4, isKubeletRunning, kubeletIdentity, podNetwork } from '../nodes.ts';
import type { SimulationSettings } from '../settings.ts';
import { findAttachErrors, podsSharingClaims } from './attachment.ts';
import { requiredReferences } from './references.ts';
import { isResizeDeferred } from './resize.ts';
import { syncPod } from './sync-pod.ts';

const byIp: Index<Pod> = (pod) =>
  pod.status.podIP === undefined || isPodFinished(pod) ? [] : [pod.status.podIP];
const byDeferredResize: Index<Pod> = (pod) =>
  isResizeDeferred(pod) ? [pod.spec.nodeName ?? ''] : [];
const byAwaitedReference: Index<Pod> = (pod) =>
  pod.status.phase === 'Pending'
    ? requiredReferences(pod).map(({ name }) => keyFor(pod.metadata.namespace, name))
    : [];

const awaitedKinds = ['ConfigMap', 'PersistentVolumeClaim', 'Secret'] as const;

const podsAwaiting = (object: Observed, cluster: ClusterView): string[] =>
  cluster.byIndex('Pod', byAwaitedReference, keyOf(object)).map(keyOf);

const podsAwaitingResize = (nodeName: string | undefined, cluster: ClusterView): string[] =>
  cluster.byIndex('Pod', byDeferredResize, nodeName ?? '').map(keyOf);

/** The changes to other objects that let a waiting Pod go on. */
const unblockingWatches = ({ attachment, behaviors, isStrict }: SimulationSettings): Watch[] => [
  watchChanges('Node', (before, after, cluster) => {
    if (after === undefined || !isKubeletRunning(after)) return [];
    const { name } = after.metadata;
    const isUnchanged = isKubeletRunning(before) && addressOf(before) === addressOf(after);
    return isUnchanged ? podsAwaitingResize(name, cluster) : cluster.podsOnNode(name).map(keyOf);
  }),
  watchChanges('Pod', (before, _, cluster) => podsAwaitingResize(before?.spec.nodeName, cluster)),
  watchChanges('Pod', (before, after, cluster) => {
    const hasReleased = after === undefined || isPodFinished(after);
    const isAwaited = attachment.isExclusive && before !== undefined && hasReleased;
    return isAwaited ? podsSharingClaims(before, cluster).map(keyOf) : [];
  }),
  ...awaitedKinds.map((kind) =>
    watch(kind, (object, cluster) =>
      isStrict || behaviors.findRealContainer ? podsAwaiting(object, cluster) : [],
    ),
  ),
];

export function createKubelet(settings: SimulationSettings): Reconciler<'Pod'> {
  const { attachment, behaviors, isStrict, timing, podMemories } = settings;
  podMemories.clear();
  const nextOffsets = new Map<number, number>();
  const attachedUids = new Set<string>();
  return {
    kind: 'Pod',
    identity: (key, cluster) =>
      kubeletIdentity(cluster.get('Pod', undefined, key)?.spec.nodeName ?? ''),
    concurrency: 64,
    filter: ({ spec }) => spec.nodeName !== undefined,
    watches: [
      ...unblockingWatches(settings),
      watchChanges('Pod', (before, after) => {
        const uid = before?.metadata.uid;
        if (uid === undefined || uid === after?.metadata.uid) return [];
        podMemories.delete(uid);
        attachedUids.delete(uid);
        return [];
      }),
    ],
    reconcile: (pod, context) => {
      const { cluster } = context;
      const node = cluster.get('Node', undefined, pod.spec.nodeName ?? '');
      // A Node that a user has just created has no address until its status is reported.
      if (node?.status.conditions === undefined || !isKubeletRunning(node)) return {};
      const plan = planPod(pod, behaviors, { isRealistic: timing === 'realistic', cluster });
      const allocateIp = (): string => allocate(node, cluster, nextOffsets);
      const { uid, namespace, name } = pod.metadata;
      const memory = new Map(podMemories.get(uid));
      const isWaiting = attachment.isExclusive && pod.status.phase === 'Pending';
      const attachErrors = isWaiting ? findAttachErrors(pod, cluster, attachedUids) : [];
      if (isWaiting && attachErrors.length === 0) attachedUids.add(uid);
      // A real process cannot start without its Secrets and ConfigMaps.
      const hasRealContainer = plan.containers.some(({ real }) => real !== undefined);
      const options = {
        plan,
        isStrict: isStrict || hasRealContainer,
        attachErrors,
        hostIp: addressOf(node),
        memory,
        allocateIp,
      };
      // The memory must describe the stored status, so the copy is kept only if the write succeeds.
      const andThen = (error: unknown) => {
        const exists = cluster.get('Pod', namespace, name)?.metadata.uid === uid;
        if (error === undefined && exists) podMemories.set(uid, memory);
        return {};
      };
      return { ...syncPod(pod, options, context), andThen };
    },
  };
}

const addressOf = (node: Node | undefined): string | undefined =>
  node?.status.addresses?.find(({ type }) => type === 'InternalIP')?.address;

/** For Nodes that have no IPv4 range of their own, or whose range is full. */
const sharedRange = { start: podNetwork.start + podNetwork.size - 2 ** 20, size: 2 ** 20 };

function rangesOf({ spec }: Node): (typeof sharedRange)[] {
  const [, address, bits] = /^([\d.]+)\/(\d+)$/.exec(spec.podCIDR ?? '') ?? [];
  if (address === undefined) return [sharedRange];
  const start = address.split('.').reduce((value, byte) => value * 256 + Number(byte), 0);
  return [{ start, size: 2 ** (32 - Number(bits)) }, sharedRange];
}

/**
 * Takes addresses in round-robin order, so that an address whose write is still in flight is not
 * taken again. `nextOffsets` holds the position in each range.
 */
function allocate(node: Node, cluster: ClusterView, nextOffsets: Map<number, number>): string {
  for (const { start, size } of rangesOf(node)) {
    // The network, gateway and broadcast addresses are reserved.
    const usable = size - 3;
    for (let tries = 0; tries < usable; tries++) {
      const offset = nextOffsets.get(start) ?? 0;
      nextOffsets.set(start, (offset + 1) % usable);
      const ip = formatIpv4(start + 2 + offset);
      if (cluster.countByIndex('Pod', byIp, ip) === 0) return ip;
    }
  }
  throw new Error(`no Pod address is free on Node ${node.metadata.name}`);
}
