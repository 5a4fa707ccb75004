// Finds rollouts that cannot finish, because the old Pods hold what the new ones need.
import {
  getObject,
  getString,
  semanticDeepEqual,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.js';
import { claimNamesOf, isSingleAttach } from '../../../simulation/kubelet/attachment.js';
import { nameOf, type Entry, type History } from '../history.js';
import type { TryProblem } from '../problem.js';
import type { Outcome } from '../trial.js';
import { livePods, podOf } from './subject.js';

/** Returns the workloads whose Pod template has changed. */
export const findRolledOut = (before: History, after: History): Entry[] =>
  after.installed.filter(({ object }) => {
    const old = before.get(object.metadata.uid)?.object;
    const [from, to] = [old, object].map((it) => getObject(it, 'spec', 'template'));
    const hasPods = ['DaemonSet', 'Deployment', 'StatefulSet'].includes(object.kind);
    return hasPods && old !== undefined && !semanticDeepEqual(from, to);
  });

const podsOf = ({ object }: Entry, history: History): Pod[] =>
  livePods(history, object.metadata.namespace).filter(
    ({ metadata }) =>
      history.rootOf(history.get(metadata.uid))?.object.metadata.uid === object.metadata.uid,
  );

/** The parts of a workload's template that decide where its Pods fit. */
function placementOf(entry: Entry | undefined) {
  const pod = entry && podOf(entry);
  if (pod === undefined) return undefined;
  const { affinity, nodeSelector, tolerations, topologySpreadConstraints, containers } = pod.spec;
  const needs = containers.map(({ resources, ports }) => ({ resources, ports }));
  return {
    affinity,
    nodeSelector,
    tolerations,
    topologySpreadConstraints,
    needs,
    claims: claimNamesOf(pod),
  };
}

/** Whether a new Pod waits for the volume or the place of an old one, and is not broken in itself. */
export function isBlockedByOldPods(entry: Entry, before: History, after: History): boolean {
  const old = before.get(entry.object.metadata.uid);
  const isPlacedAlike = semanticDeepEqual(placementOf(old), placementOf(entry));
  const waitsForVolume = ({ metadata, status }: Pod): boolean =>
    status.podIP === undefined &&
    after
      .list('Event', metadata.namespace)
      .some(
        ({ object }) =>
          object['reason'] === 'FailedAttachVolume' &&
          getString(object, 'involvedObject', 'uid') === metadata.uid,
      );
  const pods = podsOf(entry, after);
  const added = pods.filter(({ metadata }) => before.get(metadata.uid) === undefined);
  return (
    old !== undefined &&
    podsOf(old, before).every(({ spec }) => spec.nodeName !== undefined) &&
    added.some((pod) => (pod.spec.nodeName === undefined ? isPlacedAlike : waitsForVolume(pod)))
  );
}

const hostname = 'kubernetes.io/hostname';

/** Whether the spec puts all of a workload's Pods on one Node. */
function isPinned({ spec: { nodeName, nodeSelector, affinity } }: Pod): boolean {
  const nodeTerms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const podTerms = affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const namesOneNode = (nodeTerms?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields])
    .some(
      ({ key, operator, values }) =>
        [hostname, 'metadata.name'].includes(key) && operator === 'In' && values?.length === 1,
    );
  return (
    (nodeName ?? nodeSelector?.[hostname]) !== undefined ||
    namesOneNode ||
    podTerms.some(({ topologyKey }) => topologyKey === hostname)
  );
}

/**
 * Returns a claim that the old Pod keeps attached until the new one is ready. Where the new Pod lands
 * is chance, so the spec decides, and not the rollout that happened.
 */
function findHeldClaim(entry: Entry, history: History): string | undefined {
  const pod = podOf(entry);
  if (entry.type !== 'Deployment' || pod === undefined || isPinned(pod)) return undefined;
  // Safe because the type was checked.
  const { replicas = 1, strategy } = (entry.object as Objects['Deployment']).spec;
  const { maxSurge, maxUnavailable = 0 } = strategy?.rollingUpdate ?? {};
  const unavailable =
    typeof maxUnavailable === 'number'
      ? maxUnavailable
      : Math.floor((parseInt(maxUnavailable) * replicas) / 100);
  const surges = maxSurge !== undefined && parseInt(String(maxSurge)) > 0;
  if (!surges || unavailable >= replicas) return undefined;
  return claimNamesOf(pod).find((name) => {
    const claim = history.named('PersistentVolumeClaim', pod.metadata.namespace, name).at(-1);
    const volumeName = getString(claim?.object, 'spec', 'volumeName');
    return isSingleAttach(history.named('PersistentVolume', undefined, volumeName).at(-1)?.object);
  });
}

/** `stuck` are those of the rolled-out workloads that have not finished. */
export function* checkRollouts(
  rolledOut: readonly Entry[],
  stuck: readonly Entry[],
  { history, readiness }: Outcome,
): Iterable<TryProblem> {
  for (const entry of rolledOut) {
    const problem = { rule: 'rollout-stuck', object: nameOf(entry) } as const;
    const claim = findHeldClaim(entry, history);
    if (claim !== undefined) {
      const message = `a rollout hangs if the new Pod lands on another Node, because the old Pod keeps the ReadWriteOnce claim ${claim}`;
      yield { ...problem, message, advice: '; use the strategy Recreate' };
    } else if (stuck.includes(entry)) {
      const { status = '', reasons = [] } = readiness.get(entry.object.metadata.uid) ?? {};
      const message = `the rollout cannot finish: ${[status, ...reasons].join('; ')}`;
      yield { ...problem, message, advice: adviseOnPlacement(entry, history) };
    }
  }
}

function adviseOnPlacement(entry: Entry, history: History): string {
  const pods = podsOf(entry, history);
  if (pods.every(({ spec }) => spec.nodeName !== undefined)) return '';
  const nodeCount = history.list('Node').length;
  const fillsNodes = new Set(pods.flatMap(({ spec }) => spec.nodeName ?? [])).size === nodeCount;
  const scope = fillsNodes
    ? `; its replicas fill all ${nodeCount} Nodes, so a cluster with a spare Node may have room`
    : '';
  return `${scope}; let an old Pod go first, with maxUnavailable: 1`;
}
