// The Job controller, and the cleanup after Jobs: tracking finalizers and `ttlSecondsAfterFinished`.
import { secondsToMs } from '../../../apiserver/apimachinery/int64.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { keyOf } from '../../../apiserver/apimachinery/object-key.ts';
import type { ClusterView } from '../../framework/reconcile/object-cache.ts';
import {
  controllerOf,
  findCondition,
  isPodFinished,
  isPodReady,
  isTerminating,
  withCondition,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  watchChanges,
  type Event,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../../framework/reconcile/reconciler.ts';
import { patch, remove, updateStatus, type Write } from '../../framework/reconcile/writes.ts';
import { findDependents, watchOrphans } from '../ownership.ts';
import { deletePod, isPodActive, maxPodWritesPerPass } from '../pods.ts';
import { decideOutcome, type Outcome } from './outcome.ts';
import { finishedCondition, isTracked, trackingFinalizer, untrack, type Job } from './pods.ts';
import { findUnreplaced, scaleJob } from './scaling.ts';
import { recordPods, tallyPods, type Tally } from './tally.ts';

type Status = Job['status'];

const isManaged = ({ spec }: Job): boolean =>
  ['', 'kubernetes.io/job-controller'].includes(getString(spec, 'managedBy'));

const isInProgress = (job: Job): boolean => !isTerminating(job) && !finishedCondition(job);

function reconcileJob(job: Job, context: ReconcileContext): Result {
  const { cluster, nowMs, now } = context;
  const { owned: pods, transfers } = findDependents(cluster, job, 'Pod');
  if (transfers.length > 0) return { writes: [...transfers, ...trackAdopted(transfers)] };
  const { suspend = false, activeDeadlineSeconds = Infinity } = job.spec;
  const wasSuspended = findCondition(job.status.conditions, 'Suspended')?.status === 'True';
  // Resuming a Job resets its start time, and with it the active deadline.
  const startTime = suspend || !wasSuspended ? job.status.startTime : undefined;
  const deadlineMs = suspend
    ? Infinity
    : Date.parse(startTime ?? now) + secondsToMs(activeDeadlineSeconds);
  const tally = tallyPods(job, pods);
  // A resume must be stored first, because only that update may change the start time.
  const outcome =
    wasSuspended && !suspend ? undefined : decideOutcome(job, pods, tally, nowMs >= deadlineMs);
  if (outcome !== undefined) return finishJob(job, pods, tally, outcome, now);

  const unreplaced = new Set(findUnreplaced(job, pods, tally).values());
  const settled = tally.ended.filter((pod) => !unreplaced.has(pod));
  const { status: counters, recorded } = recordPods(job, pods, settled, tally);
  const { surplus, creations, retryAtMs } = scaleJob(job, pods, tally, nowMs);
  let status: Status = {
    ...counters,
    ...countPods(pods),
    startTime: suspend ? startTime : (startTime ?? now),
  };
  let onSuccess: (() => Event) | undefined;
  if (suspend !== wasSuspended) {
    const change = suspend ? 'Suspended' : 'Resumed';
    const message = `Job ${change.toLowerCase()}`;
    const condition = { type: 'Suspended', reason: `Job${change}`, message };
    status = setCondition(status, condition, now, suspend ? 'True' : 'False');
    onSuccess = () => normalEvent(job, change, message);
  }
  return {
    writes: [
      updateStatus(job, status, { onSuccess }),
      // A surplus Pod loses its finalizer first, so that its deletion does not count as a failure.
      ...[...recorded, ...surplus.filter(isTracked)].map(untrack),
      ...surplus.map((pod) => deletePod(job, pod)),
      ...creations,
    ],
    requeueAtMs: Math.min(retryAtMs, deadlineMs),
  };
}

/** Adds the tracking finalizer to each Pod that is being adopted. */
const trackAdopted = (transfers: readonly Write[]): Write[] =>
  transfers.flatMap((write) =>
    write.verb === 'patch' && controllerOf(write.object) === undefined
      ? patch(write.object, { metadata: { finalizers: [trackingFinalizer] } })
      : [],
  );

function countPods(pods: readonly Pod[]): { active: number; ready: number; terminating: number } {
  const active = pods.filter(isPodActive);
  const terminating = pods.filter((pod) => isTerminating(pod) && !isPodFinished(pod)).length;
  return { active: active.length, ready: active.filter(isPodReady).length, terminating };
}

function setCondition(status: Status, outcome: Outcome, now: string, value = 'True'): Status {
  const { type, reason, message } = outcome;
  if (findCondition(status.conditions, type)?.status === value) return status;
  const condition = { type, status: value, lastProbeTime: now, reason, message };
  return { ...status, conditions: withCondition(status.conditions, condition, now) };
}

/** Stops the remaining Pods. The Job is finished once all of them have ended and are counted. */
function finishJob(
  job: Job,
  pods: readonly Pod[],
  tally: Tally,
  outcome: Outcome,
  now: string,
): Result {
  const hasFailed = outcome.type === 'FailureTarget';
  const tracked = pods.filter(isTracked);
  // The Pods that a success stops have neither succeeded nor failed.
  const settled = hasFailed ? tracked : tracked.filter(isPodFinished);
  const { status: counters, recorded } = recordPods(job, pods, settled, tally);
  const active = pods.filter(isPodActive).slice(0, maxPodWritesPerPass);
  const startTime = job.status.startTime ?? now;
  let status = setCondition({ ...counters, ...countPods(pods), startTime }, outcome, now);
  let onSuccess: (() => Event) | undefined;
  if (tracked.length === 0 && pods.every(isPodFinished)) {
    status = setCondition(status, { ...outcome, type: hasFailed ? 'Failed' : 'Complete' }, now);
    // The start time can be ahead of the clock after a restart has undone `advanceTime`.
    if (!hasFailed) status = { ...status, completionTime: now < startTime ? startTime : now };
    onSuccess = hasFailed
      ? () => warningEvent(job, outcome.reason ?? '', outcome.message ?? '')
      : () => normalEvent(job, 'Completed', 'Job completed');
  }
  const stopped = hasFailed ? [] : tracked.filter((pod) => !isPodFinished(pod));
  return {
    writes: [
      updateStatus(job, status, { onSuccess }),
      ...[...recorded, ...stopped].map(untrack),
      ...active.map((pod) => deletePod(job, pod)),
    ],
  };
}

export const jobController: Reconciler<'Job'> = {
  kind: 'Job',
  identity: 'job-controller',
  owns: ['Pod'],
  watches: [watchOrphans('Pod', 'Job')],
  filter: (job) => isManaged(job) && isInProgress(job),
  reconcile: reconcileJob,
};

function isAbandoned(pod: Pod, cluster: ClusterView): boolean {
  const owner = controllerOf(pod);
  if (owner === undefined) return true;
  if (owner.kind !== 'Job' || owner.apiVersion !== 'batch/v1') return false;
  const job = cluster.get('Job', pod.metadata.namespace, owner.name);
  return job?.metadata.uid !== owner.uid || (isManaged(job) && !isInProgress(job));
}

/** Removes the tracking finalizer from Pods that no Job will count. */
export const jobFinalizerRemover: Reconciler<'Pod'> = {
  kind: 'Pod',
  identity: 'job-controller',
  filter: isTracked,
  watches: [
    watchChanges('Job', (before, after, cluster) =>
      before === undefined || (after?.metadata.uid === before.metadata.uid && isInProgress(after))
        ? []
        : cluster.ownedBy('Pod', before).filter(isTracked).map(keyOf),
    ),
  ],
  reconcile: (pod, { cluster }) => (isAbandoned(pod, cluster) ? { writes: [untrack(pod)] } : {}),
};

export const ttlAfterFinishedController: Reconciler<'Job'> = {
  kind: 'Job',
  identity: 'ttl-after-finished-controller',
  filter: (job) => job.spec.ttlSecondsAfterFinished !== undefined && !isTerminating(job),
  reconcile: (job, { nowMs }) => {
    const finishedAt = finishedCondition(job)?.lastTransitionTime;
    if (finishedAt === undefined) return {};
    const requeueAtMs = Date.parse(finishedAt) + (job.spec.ttlSecondsAfterFinished ?? 0) * 1000;
    return requeueAtMs > nowMs
      ? { requeueAtMs }
      : { writes: [remove(job, { propagationPolicy: 'Foreground' })] };
  },
};
