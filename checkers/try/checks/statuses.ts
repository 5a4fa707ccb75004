// Finds problems that the controllers have reported in a status or in a Warning Event.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { namesConflictOf } from '../../../cluster/server/initial-objects/apply-order.js';
import { append } from '../../append.js';
import { nameOf, type AnyObject, type Entry, type History } from '../history.js';
import { Workloads } from '../readiness.js';
import type { TryProblem } from '../problem.js';
import type { Readiness } from '../types.js';
import { scaleTargetOf } from './references.js';
import { Subject } from './subject.js';

/** `results` has the workloads that remain. One that is gone is reported only if it had failed. */
export function* checkWorkloads(
  history: History,
  results: ReadonlyMap<string, Readiness>,
): Iterable<TryProblem> {
  const workloads = new Workloads(history);
  for (const entry of history.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const { uid } = entry.object.metadata;
    const readiness = results.get(uid) ?? workloads.readinessOf(uid);
    if (readiness === undefined || readiness.ready) continue;
    const object = nameOf(entry);
    const message = [readiness.status, ...readiness.reasons].join('; ');
    if (results.has(uid)) yield { rule: 'workload-not-ready', severity: 'error', object, message };
    else if (readiness.status === 'failed')
      yield { rule: 'deleted-workload-failed', object, message };
  }
}

export function* checkCrd({ entry, object }: Subject): Iterable<TryProblem> {
  if (entry.type !== 'CustomResourceDefinition' || entry.isGone) return;
  const conditions = conditionsOf(object);
  if (conditions.some(({ type, status }) => type === 'Established' && status === 'True')) return;
  const reason = getString(
    conditions.find(({ type }) => type === 'NamesAccepted'),
    'message',
  );
  const message = `the CRD is never established, because its names conflict with another's: ${reason}`;
  if (namesConflictOf(object) !== undefined)
    yield { rule: 'crd-not-established', severity: 'error', message };
}

export const conditionsOf = (object: AnyObject): readonly JsonObject[] =>
  getObjects(object, 'status', 'conditions');

const hasFalseCondition = (object: AnyObject, event: AnyObject): boolean =>
  conditionsOf(object).some(
    ({ status, reason }) => status === 'False' && reason === event['reason'],
  );

const never = (): boolean => false;

/**
 * Decides from an object's state whether a Warning Event still applies. The Events of workloads and
 * their Pods are left to the readiness check: they explain a failure, and are otherwise resolved.
 */
const appliesByType: Readonly<Record<string, (object: AnyObject, event: AnyObject) => boolean>> = {
  DaemonSet: never,
  Deployment: never,
  HorizontalPodAutoscaler: hasFalseCondition,
  Job: never,
  PersistentVolume: (volume) => getString(volume, 'status', 'phase') === 'Failed',
  PersistentVolumeClaim: (claim) => getString(claim, 'status', 'phase') !== 'Bound',
  Pod: (pod, { reason }) =>
    conditionsOf(pod).some(({ type }) => type === 'PodResizePending') &&
    reason === 'ResizeInfeasible',
  PodDisruptionBudget: (budget, { reason }) =>
    reason === 'UnmanagedPods' ||
    conditionsOf(budget).some((each) => each['reason'] === 'SyncFailed'),
  ReplicaSet: never,
  ReplicationController: never,
  Service: (service, { reason }) =>
    reason === 'SyncLoadBalancerFailed' &&
    getObjects(service, 'status', 'loadBalancer', 'ingress').length === 0,
  StatefulSet: never,
};

/** Reports the latest Warning Event of each reason, for the objects that still exist. */
export function* checkEvents(history: History): Iterable<TryProblem> {
  const byObject = new Map<string, AnyObject[]>();
  for (const { object } of history.list('Event'))
    append(byObject, getString(object, 'involvedObject', 'uid'), object);
  for (const [uid, events] of byObject) {
    const entry = history.get(uid);
    const root =
      history.rootOf(entry) ?? (entry?.type === 'PersistentVolumeClaim' ? entry : undefined);
    if (entry === undefined || root === undefined || entry.isGone) continue;
    const subject = new Subject(history, entry);
    for (const event of currentWarnings(entry, events)) {
      if (repeatsMissingReference(subject, event)) continue;
      const source = root === entry ? '' : `${entry.object.kind} ${entry.object.metadata.name}: `;
      const reason = getString(event, 'reason');
      const message = `${source}${reason}: ${getString(event, 'message')}`;
      const isAboutMetrics =
        entry.type === 'HorizontalPodAutoscaler' && reason.startsWith('FailedGet');
      const cause = isAboutMetrics ? ({ type: 'no-metrics', subject, event } as const) : undefined;
      yield { rule: 'warning-event', object: nameOf(root), message, cause };
    }
  }
}

/** The checks of references report a missing class or scale target, with a better message. */
function repeatsMissingReference(subject: Subject, { reason }: AnyObject): boolean {
  const { object } = subject;
  if (reason === 'FailedGetScale')
    return scaleTargetOf(subject, getObject(object, 'spec', 'scaleTargetRef')).found === undefined;
  const className = getString(object, 'spec', 'storageClassName');
  return reason === 'ProvisioningFailed' && !subject.find('StorageClass', undefined, className);
}

function currentWarnings({ type, object }: Entry, events: AnyObject[]): Iterable<AnyObject> {
  events.sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion));
  const applies = appliesByType[type];
  // Without a rule for the kind, a later Normal Event is the only sign of recovery.
  const current = applies
    ? events.filter((event) => event['type'] === 'Warning' && applies(object, event))
    : events.slice(events.findLastIndex((event) => event['type'] !== 'Warning') + 1);
  return new Map(current.map((event) => [event['reason'], event])).values();
}
