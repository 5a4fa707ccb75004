// The rules that read a status: a workload that is not ready, as in `0/1 ready; Unschedulable: …`,
// one that failed before it was deleted, and a CRD that is never established.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { namesConflictOf } from '../../../../client/apply/apply-order.ts';
import {
  conditionsOf,
  describeReadiness,
  hasCondition,
  hasFailed,
  Workloads,
  type ClusterState,
} from '../../snapshot/readiness.ts';
import { nameOf, type Entry } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Readiness } from '../../types.ts';
import type { Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

const maxNamePrefixLength = 40;

export const workloadNotReadyRule: Rule = {
  name: 'workload-not-ready',
  severity: 'error',
  summary: 'A workload does not become ready.',
  example: 'A Pod requests 100 CPUs, or a Job fails.',
  fix: 'Follow the reason in the message.',
  checks: { workloads: checkReadiness },
  blindSpots: [
    { phrase: 'the admission and scheduling of the future Pods of', appliesTo: hasNoPodsYet },
    {
      phrase: 'taints and Pod affinity for the future Pods of',
      appliesTo: ({ entry }) => entry.type === 'CronJob',
    },
  ],
  isSymptom: true,
  isOnePerObject: true,
};

export const deletedWorkloadFailedRule: Rule = {
  name: 'deleted-workload-failed',
  severity: 'warning',
  summary: 'A workload failed before it was deleted.',
  example: 'A Job failed, and the command then deleted it.',
  fix: 'Fix the Job.',
  checks: { workloads: checkDeletedWorkloads },
  isSymptom: true,
};

export const crdNotEstablishedRule: Rule = {
  name: 'crd-not-established',
  severity: 'error',
  summary: "The names of a CRD conflict with another one's.",
  example: 'Two CRDs of one group have the same kind.',
  fix: 'Rename one.',
  checks: { object: checkCrd },
};

/** The server establishes a CRD at once, unless its names conflict with those of another one. */
function* checkCrd({ entry, object }: Subject): Iterable<Problem> {
  if (entry.type !== 'CustomResourceDefinition' || entry.isGone) return;
  if (hasCondition(object, 'Established') || namesConflictOf(object) === undefined) return;
  const namesAccepted = conditionsOf(object).find(({ type }) => type === 'NamesAccepted');
  const message = `the CRD is never established, because its names conflict with another's: ${getString(namesAccepted, 'message')}`;
  yield { message };
}

function* checkReadiness({ snapshot, readiness, stuck }: Moments['workloads']): Iterable<Problem> {
  const stuckUids = new Set(stuck.map(({ object }) => object.metadata.uid));
  for (const entry of snapshot.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const { uid } = entry.object.metadata;
    const state = readiness.get(uid);
    if (state?.ready === false && !stuckUids.has(uid)) yield describeUnready(entry, state);
  }
}

function* checkDeletedWorkloads({ snapshot, readiness }: ClusterState): Iterable<Problem> {
  const workloads = new Workloads(snapshot);
  for (const entry of snapshot.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const { uid } = entry.object.metadata;
    const stillExists = readiness.has(uid);
    if (stillExists || !hasFailed(entry)) continue;
    const state = workloads.readinessOf(uid);
    if (state?.ready === false) yield describeUnready(entry, state);
  }
}

function describeUnready(workload: Entry, state: Readiness): Problem {
  const evidence = state.reasons.join('; ');
  const causes = state.reasons.flatMap((reason) => causesIn(reason, workload));
  return { object: nameOf(workload), message: describeReadiness(state), evidence, causes };
}

/**
 * Splits a reason into its clauses, such as `Insufficient cpu`. Numbers and the generated names of
 * Pods are removed, because they differ between two rollouts.
 */
function causesIn(reason: string, { object }: Entry): string[] {
  // Kubernetes shortens a long name before it adds a suffix.
  const prefix = object.metadata.name.slice(0, maxNamePrefixLength);
  return reason
    .replace(/[a-z\d][a-z\d.-]*/g, (word) => (word.startsWith(prefix) ? prefix : word))
    .replace(/\d+/g, '')
    .split(/[,.:;](?: |$)/)
    .map((clause) => clause.trim());
}

/**
 * Whether a workload has created no Pod. A CronJob is left out, because a dry run checks its Pod.
 */
function hasNoPodsYet(subject: Subject): boolean {
  // For a workload, `pod` is built from its template, and has the workload's UID.
  const { entry, pod } = subject;
  if (pod === undefined || entry.type === 'Pod' || entry.type === 'CronJob') return false;
  return !subject.hasPods(pod.metadata.uid);
}
