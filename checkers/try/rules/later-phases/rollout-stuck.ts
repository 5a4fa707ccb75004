// A rollout cannot finish, because the old Pods hold what the new ones need. For example, the old
// Pod keeps a ReadWriteOnce volume until the new Pod is ready, and the new Pod cannot start without
// that volume. The restart phase also reports a restart that the server rejects.
// https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#rolling-update-deployment
import {
  getString,
  semanticDeepEqual,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { Objects, Pod } from '../../../../apiserver/kinds/objects.ts';
import type { CoreV1 } from '../../../../schemas/built-in-types.js';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { livePods, podOf } from '../../snapshot/pods.ts';
import { describeReadiness } from '../../snapshot/readiness.ts';
import { nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Rollout } from '../moments.ts';
import type { Problem, Rule, RuleAssumption } from '../rule.ts';
import { isSingleNodeClaim } from '../shared/volumes.ts';

interface Facts {
  /** Whether the rollout has finished once the run had added a Node. */
  readonly hasUsedSpareNode?: boolean;
}

const clusterHasSpareNode: RuleAssumption<Facts> = {
  name: 'cluster-has-spare-node',
  summary:
    'Your cluster has a spare Node for the rollout of a workload that fills the simulated ones. The run adds that Node, and the rollout must then finish.',
  explain: ({ hasUsedSpareNode }) => hasUsedSpareNode && 'your cluster has a spare Node',
};

export const rolloutStuckRule: Rule<Facts> = {
  name: 'rollout-stuck',
  severity: 'warning',
  summary: 'A rollout cannot finish. It is an error if the upgrade hangs in the run.',
  example:
    "A rolling update needs the old Pod's `ReadWriteOnce` claim, or its place under anti-affinity.",
  fix: 'Use `Recreate`, or `maxUnavailable: 1`.',
  checks: { rollout: checkRollouts },
  assumptions: [clusterHasSpareNode],
  isOnePerObject: true,
};

const hostnameLabel = 'kubernetes.io/hostname';

export const podsOf = ({ object: { metadata } }: Entry, snapshot: Snapshot): Pod[] =>
  livePods(snapshot, metadata.namespace).filter(
    (pod) => snapshot.ownerOf(pod)?.object.metadata.uid === metadata.uid,
  );

export const isScheduled = ({ spec }: Pod): boolean => spec.nodeName !== undefined;

/** Returns the parts of a workload's template that decide where its Pods fit. */
function schedulingNeedsOf(workload: Entry) {
  const pod = podOf(workload);
  if (pod === undefined) return undefined;
  const { affinity, nodeSelector, tolerations, topologySpreadConstraints, containers } = pod.spec;
  const containerNeeds = containers.map(({ resources, ports }) => ({ resources, ports }));
  const claims = claimNamesOf(pod);
  return { affinity, nodeSelector, tolerations, topologySpreadConstraints, containerNeeds, claims };
}

function waitsForVolume({ metadata, status }: Pod, snapshot: Snapshot): boolean {
  const hasStarted = status.podIP !== undefined;
  const isAttachFailure = ({ object }: Entry): boolean =>
    object['reason'] === 'FailedAttachVolume' &&
    getString(object, 'involvedObject', 'uid') === metadata.uid;
  return !hasStarted && snapshot.list('Event', metadata.namespace).some(isAttachFailure);
}

/** Whether a new Pod waits for the volume or the place of an old one, and is not broken in itself. */
export function isBlockedByOldPods(workload: Entry, before: Snapshot, after: Snapshot): boolean {
  const old = before.get(workload.object.metadata.uid);
  if (old === undefined || !podsOf(old, before).every(isScheduled)) return false;
  // The old Pods were scheduled. If a new one with the same needs is not, they are in its way.
  const hasSameNeeds = semanticDeepEqual(schedulingNeedsOf(old), schedulingNeedsOf(workload));
  return podsOf(workload, after)
    .filter(({ metadata }) => before.get(metadata.uid) === undefined)
    .some((newPod) => (isScheduled(newPod) ? waitsForVolume(newPod, after) : hasSameNeeds));
}

/** Whether the spec puts all of a workload's Pods on one Node. */
export function isPinnedToOneNode({ spec }: Pod): boolean {
  const { nodeName, nodeSelector, affinity } = spec;
  if (nodeName !== undefined || nodeSelector?.[hostnameLabel] !== undefined) return true;

  const podTerms = affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const mustShareNode = podTerms.some(({ topologyKey }) => topologyKey === hostnameLabel);
  if (mustShareNode) return true;

  const nodeAffinity = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  // The terms are alternatives, so all of them must name the same Node.
  const nodeNames = new Set(nodeAffinity?.nodeSelectorTerms.map(findOnlyNodeName));
  return nodeNames.size === 1 && !nodeNames.has(undefined);
}

/** Returns the name of a Node, if the term allows no other. */
function findOnlyNodeName(term: CoreV1.NodeSelectorTerm): string | undefined {
  const { matchExpressions = [], matchFields = [] } = term;
  for (const { key, operator, values = [] } of [...matchExpressions, ...matchFields]) {
    const selectsByName = key === hostnameLabel || key === 'metadata.name';
    if (selectsByName && operator === 'In' && values.length === 1) return values[0];
  }
  return undefined;
}

/** Whether the strategy starts a new Pod, and keeps an old one until the new one is ready. */
function keepsOldPodUntilNewIsReady({
  spec: { replicas = 1, strategy },
}: Objects['Deployment']): boolean {
  const { maxSurge = 0, maxUnavailable = 0 } = strategy?.rollingUpdate ?? {};
  // Each is a count or a text such as `25%`. Kubernetes rounds a percentage down for
  // maxUnavailable. It rounds up for maxSurge, so any positive value adds a Pod.
  const surges = parseInt(String(maxSurge)) > 0;
  const unavailableCount =
    typeof maxUnavailable === 'number'
      ? maxUnavailable
      : Math.floor((parseInt(maxUnavailable) * replicas) / 100);
  return surges && unavailableCount < replicas;
}

/**
 * Returns a claim that the old Pod keeps attached until the new one is ready. The new Pod may
 * happen to land on the same Node in this run, so the answer comes from the spec, and not from the
 * rollout.
 */
function findHeldClaim(workload: Entry, snapshot: Snapshot): string | undefined {
  const pod = podOf(workload);
  if (workload.type !== 'Deployment' || pod === undefined) return undefined;
  // Safe because the type was checked.
  const deployment = workload.object as Objects['Deployment'];
  if (isPinnedToOneNode(pod) || !keepsOldPodUntilNewIsReady(deployment)) return undefined;
  return claimNamesOf(pod).find((name) => {
    const claim = snapshot.latest('PersistentVolumeClaim', pod.metadata.namespace, name);
    return isSingleNodeClaim(claim?.object, snapshot);
  });
}

/** Reports the rollouts that hang in this run, and those that could hang on a volume in another. */
function* checkRollouts({
  during,
  rolledOut,
  stuck,
  givenSpareNode,
  after: { snapshot, readiness },
}: Rollout): Iterable<Problem<Facts>> {
  for (const workload of rolledOut) {
    const object = nameOf(workload);
    const claim = findHeldClaim(workload, snapshot);
    const workloadReadiness = readiness.get(workload.object.metadata.uid);
    const isStuck = stuck.includes(workload);
    // For a stuck upgrade, this rule takes the place of the error `workload-not-ready`.
    const severity = isStuck && during === 'upgrade' ? 'error' : 'warning';
    if (claim !== undefined) {
      const message = `a rollout hangs if the new Pod lands on another Node, because the old Pod keeps the ReadWriteOnce claim ${claim}`;
      yield {
        object,
        severity,
        message,
        advice: '; use the strategy Recreate, or for one replica maxSurge: 0 and maxUnavailable: 1',
      };
    } else if (isStuck && workloadReadiness !== undefined) {
      // The scheduler's message ends with a period, and the advice continues the sentence.
      const reason = describeReadiness(workloadReadiness).replace(/\.$/, '');
      const message = `the rollout cannot finish: ${reason}`;
      const hasPlace = podsOf(workload, snapshot).every(isScheduled);
      const advice = hasPlace ? '' : '; let an old Pod go first, with maxUnavailable: 1';
      yield { object, severity, message, advice };
    } else if (givenSpareNode.includes(workload) && workloadReadiness?.ready === true) {
      const message = 'the rollout needs a Node without an old Pod, so one was added';
      yield { object, message, hasUsedSpareNode: true };
    }
  }
}
