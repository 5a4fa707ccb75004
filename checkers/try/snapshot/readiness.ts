// Decides whether a workload is ready, and explains from its Pods and Events why it is not, as in
// `0/1 ready; container web: CrashLoopBackOff: exit code 1 (Error)`.
import { getBool, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  controllerOf,
  isPodReady,
  type Objects,
  type Observed,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import { append } from '../../../runtime/collections/collections.ts';
import type { CoreV1 } from '../../../schemas/built-in-types.js';
import type { Readiness } from '../types.ts';
import type { AnyObject, Entry, Snapshot } from './snapshot.ts';

type Progress = Pick<Readiness, 'ready' | 'status'>;
type Event = Observed<CoreV1.Event>;

/** Returns the status with its reasons, as in `0/1 ready; Unschedulable: ...`. */
export const describeReadiness = ({ status, reasons }: Readiness): string =>
  [status, ...reasons].join('; ');

/** `outdated` counts the Pods that the rollout still has to replace. */
function replicaProgress(desired = 0, available = 0, outdated = 0): Progress {
  const status = `${available}/${desired} ready${outdated > 0 ? `, ${outdated} outdated` : ''}`;
  return { ready: available >= desired && outdated <= 0, status };
}

const progressByKind = {
  Deployment: ({ spec, status }: Objects['Deployment']) =>
    replicaProgress(
      spec.replicas,
      status.availableReplicas,
      (status.replicas ?? 0) - (status.updatedReplicas ?? 0),
    ),
  StatefulSet: ({ spec, status }: Objects['StatefulSet']) => {
    // With OnDelete, the controller replaces no Pod, so none counts as outdated.
    if (spec.updateStrategy?.type === 'OnDelete')
      return replicaProgress(spec.replicas, status.availableReplicas);
    // A partition of 2 keeps two Pods, those with the ordinals 0 and 1, at their old version.
    const heldBackCount = spec.updateStrategy?.rollingUpdate?.partition ?? 0;
    const outdated = status.replicas - (status.updatedReplicas ?? 0) - heldBackCount;
    return replicaProgress(spec.replicas, status.availableReplicas, outdated);
  },
  DaemonSet: ({ spec, status }: Objects['DaemonSet']) =>
    replicaProgress(
      status.desiredNumberScheduled,
      status.numberAvailable,
      spec.updateStrategy?.type === 'OnDelete'
        ? 0
        : status.currentNumberScheduled - (status.updatedNumberScheduled ?? 0),
    ),
  ReplicaSet: ({ spec, status }: Objects['ReplicaSet']) =>
    replicaProgress(spec.replicas, status.availableReplicas),
  ReplicationController: ({ spec, status }: Objects['ReplicationController']) =>
    replicaProgress(spec.replicas, status.availableReplicas),
  Job: (job: Objects['Job']) => {
    if (hasCondition(job, 'Complete')) return { ready: true, status: 'complete' };
    if (hasCondition(job, 'Failed')) return { ready: false, status: 'failed' };
    if (hasCondition(job, 'Suspended')) return { ready: true, status: 'suspended' };
    return { ready: false, status: 'not complete' };
  },
  Pod: (pod: Pod) => {
    if (pod.status.phase === 'Succeeded') return { ready: true, status: 'complete' };
    if (isPodReady(pod)) return { ready: true, status: 'ready' };
    return { ready: false, status: pod.status.phase === 'Failed' ? 'failed' : 'not ready' };
  },
};

export const conditionsOf = (object: AnyObject): readonly JsonObject[] =>
  getObjects(object, 'status', 'conditions');

export const hasCondition = (object: AnyObject, wanted: string): boolean =>
  conditionsOf(object).some(({ type, status }) => type === wanted && status === 'True');

/** Whether a Job or a Pod has run to its end. */
export const hasSucceeded = ({ object }: Entry): boolean =>
  hasCondition(object, 'Complete') || getString(object, 'status', 'phase') === 'Succeeded';

/** Whether a Job or a Pod has failed for good. */
export const hasFailed = ({ object }: Entry): boolean =>
  hasCondition(object, 'Failed') || getString(object, 'status', 'phase') === 'Failed';

/** The kinds of object that a snapshot must have for the class `Workloads` below. */
export const readinessTypes = [...Object.keys(progressByKind), 'Event'];

function progressOf({ type, object }: Entry): Progress | undefined {
  const table: Partial<Record<string, (object: never) => Progress>> = progressByKind;
  // Safe because each function gets only objects of its kind.
  return table[type]?.(object as never);
}

/** The workloads, Pods and Warning Events of a cluster. */
export class Workloads {
  readonly #snapshot: Snapshot;
  readonly #dependentsByOwnerUid = new Map<string, Entry[]>();
  readonly #warningsByUid = new Map<string, Event[]>();

  constructor(snapshot: Snapshot) {
    this.#snapshot = snapshot;
    for (const entry of Object.keys(progressByKind).flatMap((kind) => snapshot.list(kind)))
      append(this.#dependentsByOwnerUid, controllerOf(entry.object)?.uid, entry);
    for (const { object } of snapshot.list('Event')) {
      // Safe because the list holds Events.
      const event = object as Event;
      if (event.type === 'Warning') append(this.#warningsByUid, event.involvedObject.uid, event);
    }
  }

  /** Returns undefined if the object is not a workload. For one that is gone, it is the last state. */
  readinessOf(uid: string): Readiness | undefined {
    const entry = this.#snapshot.get(uid);
    if (entry === undefined) return undefined;
    const progress = progressOf(entry);
    if (progress === undefined) return undefined;
    if (progress.ready) return { ...progress, reasons: [] };
    const reasons = this.#withDependents(entry).flatMap((each) => this.#explain(each));
    return { ...progress, reasons: [...new Set(reasons)] };
  }

  /**
   * Returns the entry and all that it controls, such as a Deployment, its ReplicaSets and their
   * Pods. Deleted dependents are left out, unless the owner is gone too and they explain its last
   * state.
   */
  #withDependents(entry: Entry): Entry[] {
    const dependents = (this.#dependentsByOwnerUid.get(entry.object.metadata.uid) ?? []).filter(
      ({ isGone }) => entry.isGone || !isGone,
    );
    return [entry, ...dependents.flatMap((each) => this.#withDependents(each))];
  }

  /** Returns why this one object is not ready, without regard to its dependents. */
  #explain(entry: Entry): string[] {
    if (progressOf(entry)?.ready === true) return [];
    const { object } = entry;
    if (entry.type === 'Deployment' && getBool(object, 'spec', 'paused'))
      return ['the rollout is paused (spec.paused)'];
    const warning = this.#latestWarningOf(object);
    // Safe because the kind was checked.
    if (object.kind === 'Pod') return explainPod(object as Pod, warning);
    return warning === undefined ? [] : [warning];
  }

  #latestWarningOf({ metadata }: AnyObject): string | undefined {
    const latest = (this.#warningsByUid.get(metadata.uid) ?? [])
      // The simulated kubelet's MissingReference Event is about a Pod that starts anyway.
      .filter(({ reason }) => reason !== 'MissingReference')
      .sort((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .at(-1);
    return latest && `${latest.reason ?? ''}: ${latest.message ?? ''}`;
  }
}

/** Follows the readiness of the user's workloads through the snapshots of one wait. */
export class ReadinessTracker {
  readonly byUid = new Map<string, Readiness>();
  readonly #seenStates = new Set<string>();

  get isAllReady(): boolean {
    return [...this.byUid.values()].every(({ ready }) => ready);
  }

  /**
   * Updates `byUid` from a new snapshot. `hasProgressed` is true if a workload has a status that it
   * has not had before, so a crash loop does not count.
   */
  update(snapshot: Snapshot): { hasProgressed: boolean } {
    const workloads = new Workloads(snapshot);
    const seenCount = this.#seenStates.size;
    for (const { object } of snapshot.installed) {
      const { uid } = object.metadata;
      // A workload that was ready once stays so. Otherwise its result would depend on how long the
      // run goes on waiting for the others.
      if (this.byUid.get(uid)?.ready === true) continue;
      const readiness = workloads.readinessOf(uid);
      if (readiness === undefined) continue;
      this.byUid.set(uid, readiness);
      this.#seenStates.add(`${uid} ${readiness.status}`);
    }
    return { hasProgressed: this.#seenStates.size > seenCount };
  }
}

function explainPod({ spec, status }: Pod, latestWarning: string | undefined): string[] {
  const explainIfFalse = (name: string): string[] =>
    (status.conditions ?? [])
      .filter((condition) => condition.type === name && condition.status === 'False')
      .map(({ reason = '', message = '' }) => `${reason}: ${message}`);
  if (spec.nodeName === undefined) {
    const reasons = explainIfFalse('PodScheduled');
    return reasons.length > 0 ? reasons : [`not scheduled by ${spec.schedulerName ?? ''}`];
  }
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  if (containers.length === 0) return [`no kubelet has started the Pod on ${spec.nodeName}`];
  const reasons = containers.flatMap(explainContainer);
  if (reasons.length > 0) return reasons;
  return latestWarning === undefined ? explainIfFalse('Ready') : [latestWarning];
}

/** Returns nothing for a container that is healthy, or that waits for the rest of its Pod. */
function explainContainer({ name, ready, state, lastState }: CoreV1.ContainerStatus): string[] {
  const { waiting, terminated } = state ?? {};
  const isStarting = ['PodInitializing', 'ContainerCreating'].includes(waiting?.reason ?? '');
  if (ready || isStarting || terminated?.exitCode === 0) return [];
  if (terminated !== undefined) return [`container ${name}: ${describeExit(terminated)}`];
  if (waiting === undefined) return [`container ${name}: running, but not ready`];
  // In CrashLoopBackOff, the previous exit says more than the message about the back-off.
  const previousExit = lastState?.terminated;
  const detail = previousExit ? describeExit(previousExit) : (waiting.message ?? '');
  return [`container ${name}: ${waiting.reason ?? ''}: ${detail}`];
}

function describeExit({ exitCode, reason, message }: CoreV1.ContainerStateTerminated): string {
  const detail = message === undefined ? '' : `: ${message}`;
  return `exit code ${exitCode} (${reason ?? 'unknown reason'})${detail}`;
}

/** A snapshot of the settled cluster, with the readiness of each workload by its UID. */
export interface ClusterState {
  readonly snapshot: Snapshot;
  readonly readiness: ReadonlyMap<string, Readiness>;
}

export const readinessOf = ({ object }: Entry, state: ClusterState): Readiness | undefined =>
  state.readiness.get(object.metadata.uid);

export const findUnready = (workloads: readonly Entry[], state: ClusterState): Entry[] =>
  workloads.filter((workload) => readinessOf(workload, state)?.ready === false);
