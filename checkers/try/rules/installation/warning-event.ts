// A controller has reported a problem in a Warning Event, and it still applies. For example,
// `ProvisioningFailed` counts only while its claim is not bound.
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { append } from '../../../../runtime/collections/collections.ts';
import { conditionsOf } from '../../snapshot/readiness.ts';
import {
  labelOf,
  nameOf,
  type AnyObject,
  type Entry,
  type Snapshot,
} from '../../snapshot/snapshot.ts';
import { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { findScaleTarget, measuresWithoutRequests } from './missing-scale-target.ts';

interface Facts {
  /** Whether the Event is about an autoscaler's metric, which another cluster may serve. */
  readonly mayHaveMetrics: boolean;
}

export const warningEventRule: Rule<Facts> = {
  name: 'warning-event',
  severity: 'warning',
  summary: 'A controller has reported a problem that still applies.',
  example: 'An autoscaler measures utilization, and its Pods have no requests.',
  fix: "Follow the Event's message.",
  checks: { installed: checkEvents },
  assumptions: [
    {
      name: 'metrics-available',
      summary: "Your cluster serves the autoscaler's metrics, and can scale its target.",
      explain: ({ mayHaveMetrics }) =>
        mayHaveMetrics && 'your cluster can measure and scale the target',
    },
  ],
  isSymptom: true,
};

const hasFalseCondition = (object: AnyObject, event: AnyObject): boolean =>
  conditionsOf(object).some(
    ({ status, reason }) => status === 'False' && reason === event['reason'],
  );

/**
 * The Events of workloads are left to the readiness check. It quotes them if the workload is not
 * ready, and otherwise their problem has been resolved.
 */
const neverReported = (): boolean => false;

/** Decides from an object's state whether a Warning Event about it still applies. */
const stillAppliesByKind: Readonly<
  Record<string, (object: AnyObject, event: AnyObject) => boolean>
> = {
  DaemonSet: neverReported,
  Deployment: neverReported,
  HorizontalPodAutoscaler: hasFalseCondition,
  Job: neverReported,
  PersistentVolume: (volume) => getString(volume, 'status', 'phase') === 'Failed',
  PersistentVolumeClaim: (claim) => getString(claim, 'status', 'phase') !== 'Bound',
  // The readiness check covers Pods too, but a Pod that cannot be resized stays ready.
  Pod: (pod, { reason }) =>
    conditionsOf(pod).some(({ type }) => type === 'PodResizePending') &&
    reason === 'ResizeInfeasible',
  PodDisruptionBudget: (budget, { reason }) =>
    reason === 'UnmanagedPods' ||
    conditionsOf(budget).some((each) => each['reason'] === 'SyncFailed'),
  ReplicaSet: neverReported,
  ReplicationController: neverReported,
  Service: (service, { reason }) =>
    reason === 'SyncLoadBalancerFailed' &&
    getObjects(service, 'status', 'loadBalancer', 'ingress').length === 0,
  StatefulSet: neverReported,
};

const isWarning = (event: AnyObject): boolean => event['type'] === 'Warning';

/**
 * For a kind that `stillAppliesByKind` lacks, a later Normal Event is the only sign of recovery.
 */
function warningsAfterLastNormal(oldestFirst: readonly AnyObject[]): AnyObject[] {
  const lastNormalIndex = oldestFirst.findLastIndex((event) => !isWarning(event));
  return oldestFirst.slice(lastNormalIndex + 1);
}

/** Returns the latest Warning Event of each reason that still applies to the object. */
function currentWarnings({ type, object }: Entry, events: readonly AnyObject[]): AnyObject[] {
  const oldestFirst = events.toSorted(
    (a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion),
  );
  const applies = stillAppliesByKind[type];
  const current =
    applies === undefined
      ? warningsAfterLastNormal(oldestFirst)
      : oldestFirst.filter((event) => isWarning(event) && applies(object, event));
  const latestByReason = new Map(current.map((event) => [event['reason'], event]));
  return [...latestByReason.values()];
}

/** The checks of references report a missing class or scale target, with a better message. */
function repeatsMissingReference(subject: Subject, { reason }: AnyObject): boolean {
  if (reason === 'FailedGetScale') return findScaleTarget(subject) === undefined;
  const className = getString(subject.object, 'spec', 'storageClassName');
  return reason === 'ProvisioningFailed' && !subject.find('StorageClass', undefined, className);
}

/**
 * Returns the object under which an Event is reported: the user's own object that controls the
 * involved one, such as the Deployment of a Pod. It is undefined for the cluster's own objects.
 */
function reportedObjectOf(entry: Entry, snapshot: Snapshot): Entry | undefined {
  // The claims of a StatefulSet have no owner, because they outlive it.
  return snapshot.rootOf(entry) ?? (entry.type === 'PersistentVolumeClaim' ? entry : undefined);
}

function* checkEvents(snapshot: Snapshot): Iterable<Problem<Facts>> {
  const eventsByUid = new Map<string, AnyObject[]>();
  for (const { object } of snapshot.list('Event'))
    append(eventsByUid, getString(object, 'involvedObject', 'uid'), object);
  for (const [uid, events] of eventsByUid) {
    const entry = snapshot.get(uid);
    if (entry === undefined || entry.isGone) continue;
    const reported = reportedObjectOf(entry, snapshot);
    if (reported === undefined) continue;
    const subject = new Subject(snapshot, entry);
    const prefix = reported === entry ? '' : `${labelOf(entry.object)}: `;
    for (const event of currentWarnings(entry, events)) {
      if (repeatsMissingReference(subject, event)) continue;
      const reason = getString(event, 'reason');
      const isAboutMetrics =
        entry.type === 'HorizontalPodAutoscaler' && reason.startsWith('FailedGet');
      const isUnmeasurable = reason.endsWith('ResourceMetric') && measuresWithoutRequests(subject);
      // An autoscaler names any one of its Pods, so each rollout would give another finding.
      const text = getString(event, 'message').replace(/(in container \S+) of Pod \S+/, '$1');
      yield {
        object: nameOf(reported),
        message: `${prefix}${reason}: ${text}`,
        evidence: getString(event, 'message'),
        mayHaveMetrics: isAboutMetrics && !isUnmeasurable,
      };
    }
  }
}
