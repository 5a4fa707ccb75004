// Chooses a Node for a Pod. The filters remove the Nodes that do not fit and say why, and the
// scores rank the rest. To add a rule, add a row to one of the two tables.
import {
  findUntoleratedTaint,
  isTolerated,
  matchesNodeAffinity,
  matchesNodeSelectorTerm,
} from '../../controllers/framework/reconcile/node-matching.ts';
import { controllerOf, type Node } from '../../apiserver/kinds/objects.ts';
import { allocatableOf, desiredRequestsOf } from '../resources.ts';
import { hostPortsOf, increment, type Counts } from './placements.ts';
import {
  anyNode,
  firstFailure,
  rejectUnless,
  type Attempt,
  type Filter,
  type NodeCheck,
  type Score,
} from './plugin.ts';
import {
  existingAntiAffinity,
  podAffinity,
  podAntiAffinity,
  preferredPodAffinity,
  preferredTopologySpread,
  topologySpread,
} from './topology.ts';
import { exclusiveClaims, volumeBinding, volumeZone } from './volumes.ts';

const cordonTaint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

/** `try` sets it on the Nodes that it assumes to have a device for every claim. */
export const anyDeviceAnnotation = 'frontdesk.test/any-device';

const hasAnyDevice = ({ metadata }: Node): boolean =>
  metadata.annotations?.[anyDeviceAnnotation] === 'true';

const devices: Filter = ({ pod, nodes }) => {
  if (!pod.spec.resourceClaims) return anyNode;
  const reason = 'simulated nodes cannot allocate devices for resourceClaims';
  return nodes.some(hasAnyDevice) ? rejectUnless(hasAnyDevice, reason) : reason;
};

const cordon: Filter = ({ pod }) =>
  rejectUnless(
    (node) => node.spec.unschedulable !== true || isTolerated(cordonTaint, pod.spec),
    'node(s) were unschedulable',
  );

const taints: Filter = ({ pod }) =>
  rejectUnless((node) => !findUntoleratedTaint(pod.spec, node), 'node(s) had untolerated taint(s)');

const nodeAffinity: Filter = ({ pod }) =>
  rejectUnless(
    (node) => matchesNodeAffinity(pod.spec, node),
    "node(s) didn't match Pod's node affinity/selector",
  );

const hostPorts: Filter = ({ pod, placements }) => {
  const conflicts = hostPortsOf(pod).flatMap(({ port, address }) =>
    address === '0.0.0.0' ? port : [`${port}/${address}`, `${port}/0.0.0.0`],
  );
  return rejectUnless(
    (node) => !conflicts.some((port) => placements.loadOf(node.metadata.name).ports.has(port)),
    "node(s) didn't have free ports for the requested pod ports",
  );
};

const resources: Filter = ({ pod, placements }) => {
  const requests = [['pods', 1] as const, ...desiredRequestsOf(pod)].filter(
    ([, amount]) => amount > 0,
  );
  return (node) => {
    const { requested } = placements.loadOf(node.metadata.name);
    const allocatable = allocatableOf(node);
    return requests
      .filter(
        ([name, amount]) => (requested.get(name) ?? 0) + amount > (allocatable.get(name) ?? 0),
      )
      .map(([name]) => (name === 'pods' ? 'Too many pods' : `Insufficient ${name}`));
  };
};

/** A Node is reported under the first filter that rejects it, so the order shows in messages. */
const filters: readonly Filter[] = [
  devices,
  cordon,
  taints,
  nodeAffinity,
  hostPorts,
  resources,
  exclusiveClaims,
  volumeBinding,
  volumeZone,
  topologySpread,
  podAffinity,
  podAntiAffinity,
  existingAntiAffinity,
];

const preferredTaints: Score =
  ({ pod }) =>
  (node) =>
    -(node.spec.taints ?? []).filter(
      (taint) => taint.effect === 'PreferNoSchedule' && !isTolerated(taint, pod.spec),
    ).length;

const preferredNodeAffinity: Score = ({ pod }) => {
  const terms = pod.spec.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution;
  return (
    terms &&
    ((node) =>
      terms.reduce(
        (sum, { weight, preference }) =>
          sum + (matchesNodeSelectorTerm(preference, node) ? weight : 0),
        0,
      ))
  );
};

/** Stands in for the default spread constraints, which apply to a Pod that has none of its own. */
const replicaSpread: Score = ({ pod, placements }) => {
  const owner = controllerOf(pod);
  if (owner === undefined || pod.spec.topologySpreadConstraints !== undefined) return undefined;
  return (node) => -(placements.loadOf(node.metadata.name).replicas.get(owner.uid) ?? 0);
};

const leastAllocated: Score =
  ({ placements }) =>
  (node) => {
    const { requested } = placements.loadOf(node.metadata.name);
    const share = (name: string): number =>
      (requested.get(name) ?? 0) / (allocatableOf(node).get(name) || 1);
    return -(share('cpu') + share('memory') + share('pods'));
  };

/** Each score is scaled to range from 0 to its weight, so a Pod's preferences outweigh balance. */
const scores: readonly (readonly [Score, weight: number])[] = [
  [preferredTaints, 6],
  [preferredNodeAffinity, 4],
  [preferredPodAffinity, 4],
  [preferredTopologySpread, 4],
  [replicaSpread, 2],
  [leastAllocated, 1],
];

/** In a large cluster, the search stops at this many Nodes that fit. */
const maxCandidates = 100;

/** Returns the best Node, or a message that says why none fits. `offset` rotates the search. */
export function selectNode(attempt: Attempt, offset = 0): Node | string {
  const { nodes } = attempt;
  if (nodes.length === 0) return 'no nodes available to schedule pods';
  const explain = (summary: string): string => `0/${nodes.length} nodes are available: ${summary}.`;
  const checks: NodeCheck[] = [];
  for (const filter of filters) {
    const check = filter(attempt);
    if (typeof check === 'string') return explain(check);
    checks.push(check);
  }
  const findReasons = firstFailure(checks);
  const start = nodes.length > maxCandidates ? (offset * maxCandidates) % nodes.length : 0;
  const candidates: Node[] = [];
  const rejections: Counts = new Map();
  for (let index = 0; index < nodes.length && candidates.length < maxCandidates; index++) {
    const node = nodes[(start + index) % nodes.length];
    if (node === undefined) continue;
    const reasons = findReasons(node);
    if (reasons.length === 0) candidates.push(node);
    for (const reason of reasons) increment(rejections, reason, 1);
  }
  const best = candidates.length > 1 ? highestScore(attempt, candidates) : candidates[0];
  return (
    best ??
    explain(
      [...rejections]
        .map(([reason, count]) => `${count} ${reason}`)
        .sort()
        .join(', '),
    )
  );
}

/** The first Node wins a tie, so that placement is repeatable. */
function highestScore(attempt: Attempt, candidates: readonly Node[]): Node | undefined {
  let totals = candidates.map(() => 0);
  for (const [score, weight] of scores) {
    const rate = score(attempt);
    if (rate === undefined) continue;
    const values = candidates.map(rate);
    const min = Math.min(...values);
    const range = Math.max(...values) - min;
    if (range > 0)
      totals = totals.map(
        (total, index) => total + (weight * ((values[index] ?? 0) - min)) / range,
      );
  }
  return candidates[totals.indexOf(Math.max(...totals))];
}
