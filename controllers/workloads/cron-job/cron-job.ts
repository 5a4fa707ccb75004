// The CronJob controller. A Job is named after its scheduled minute, so it is created only once.
import { secondsToMs } from '../../../apiserver/apimachinery/int64.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { formatTime } from '../../../apiserver/apimachinery/time.ts';
import { parseSchedule, type Schedule } from '../../../apiserver/kinds/batch/cron-job/schedule.ts';
import {
  controllerReference,
  isTerminating,
  type Objects,
} from '../../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  type Event,
  type ReconcileContext,
  type Result,
  type Reconciler,
} from '../../framework/reconcile/reconciler.ts';
import { create, remove, updateStatus, type Write } from '../../framework/reconcile/writes.ts';
import { finishedCondition, type Job } from '../job/pods.ts';
import { byAge } from '../ownership.ts';
import { findDueRun, formatLocalTime, nextTimeMs } from './times.ts';

type CronJob = Objects['CronJob'];

const scheduledAnnotation = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

function reconcileCronJob(cronJob: CronJob, context: ReconcileContext): Result {
  const { spec } = cronJob;
  const jobs = context.cluster.ownedBy('Job', cronJob).sort(byAge);
  const listed = new Set(cronJob.status.active?.map(({ uid }) => uid));
  // A Job from `kubectl create job --from` has this owner too, but does not block the schedule.
  const active = jobs.filter(
    (job) =>
      !finishedCondition(job) &&
      (listed.has(job.metadata.uid) ||
        (!isTerminating(job) && job.metadata.annotations?.[scheduledAnnotation])),
  );
  const prefix = spec.timeZone === undefined ? '' : `TZ=${spec.timeZone} `;
  const schedule = parseSchedule(
    spec.schedule.includes('TZ=') ? spec.schedule : prefix + spec.schedule,
  );
  let run: Run = {};
  if (typeof schedule === 'string') {
    const message = `unparseable schedule: "${spec.schedule}" : ${schedule}`;
    run = { events: [warningEvent(cronJob, 'UnparseableSchedule', message)] };
  } else if (spec.suspend !== true) run = planRun(cronJob, schedule, active, context);
  const { lastScheduleTime = cronJob.status.lastScheduleTime, replaced = [] } = run;
  const remaining = active.filter((job) => !replaced.includes(job));
  const { status, events } = observeJobs(cronJob, jobs, remaining);
  return {
    writes: [
      ...(run.writes ?? []),
      updateStatus(cronJob, { ...status, lastScheduleTime }),
      ...pruneHistory(cronJob, jobs, 'Complete', spec.successfulJobsHistoryLimit),
      ...pruneHistory(cronJob, jobs, 'Failed', spec.failedJobsHistoryLimit),
    ],
    events: [...events, ...(run.events ?? [])],
    requeueAtMs: run.requeueAtMs,
  };
}

function observeJobs(
  cronJob: CronJob,
  jobs: readonly Job[],
  active: readonly Job[],
): { status: CronJob['status']; events: Event[] } {
  const { status } = cronJob;
  const events = (status.active ?? []).flatMap(({ name = '', uid }) => {
    const job = jobs.find(({ metadata }) => metadata.uid === uid);
    if (!job) return normalEvent(cronJob, 'MissingJob', `Active job went missing: ${name}`);
    const type = finishedCondition(job)?.type;
    if (type === undefined) return [];
    return normalEvent(
      cronJob,
      'SawCompletedJob',
      `Saw completed job: ${name}, condition: ${type}`,
    );
  });
  const references = active.map(({ apiVersion, kind, metadata }) => {
    const { namespace, name, uid, resourceVersion } = metadata;
    const known = status.active?.find((reference) => reference.uid === uid);
    return known ?? { kind, namespace, name, uid, apiVersion, resourceVersion };
  });
  const lastSuccessfulTime = [
    status.lastSuccessfulTime,
    ...jobs.map((job) => job.status.completionTime),
  ]
    .filter(Boolean)
    .sort()
    .at(-1);
  return {
    status: {
      ...status,
      active: references.length > 0 ? references : undefined,
      lastSuccessfulTime,
    },
    events,
  };
}

interface Run extends Result {
  readonly lastScheduleTime?: string;
  readonly replaced?: readonly Job[];
}

/** Starts the most recent scheduled run. Earlier ones that were missed are not made up. */
function planRun(
  cronJob: CronJob,
  schedule: Schedule,
  active: readonly Job[],
  { cluster, nowMs }: ReconcileContext,
): Run {
  const { metadata, spec, status } = cronJob;
  const afterMs = Math.max(
    Date.parse(status.lastScheduleTime ?? metadata.creationTimestamp),
    // A run that is past its deadline is skipped without an Event.
    nowMs - secondsToMs(spec.startingDeadlineSeconds ?? Infinity) - 1,
  );
  const { dueMs, dueCount } = findDueRun(schedule, afterMs, nowMs);
  // If runs were missed and none of them is made up, the next one is the first after now.
  const requeueAtMs = nextTimeMs(schedule, dueMs ?? (dueCount > 0 ? nowMs : afterMs));
  if (requeueAtMs === Infinity) {
    const message = `invalid schedule: ${spec.schedule} : time difference between two schedules is less than 1 second`;
    return { events: [warningEvent(cronJob, 'InvalidSchedule', message)] };
  }
  if (dueMs === undefined) return { requeueAtMs };
  const lastScheduleTime = formatTime(dueMs);
  const name = `${metadata.name}-${Math.floor(dueMs / 60_000)}`;
  if (cluster.get('Job', metadata.namespace, name)) return { requeueAtMs, lastScheduleTime };
  const advice =
    'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
  const events = dueCount > 100 ? [warningEvent(cronJob, 'TooManyMissedTimes', advice)] : [];
  if (spec.concurrencyPolicy === 'Forbid' && active.length > 0) {
    const message =
      'Not starting job because prior execution is running and concurrency policy is Forbid';
    return { requeueAtMs, events: [...events, normalEvent(cronJob, 'JobAlreadyActive', message)] };
  }
  const replaced = spec.concurrencyPolicy === 'Replace' ? active : [];
  const creation = create(buildJob(cronJob, name, formatLocalTime(dueMs, schedule)), {
    onSuccess: () => normalEvent(cronJob, 'SuccessfulCreate', `Created job ${name}`),
    onFailure: ({ message }) =>
      warningEvent(cronJob, 'FailedCreate', `Error creating job: ${message}`),
  });
  const writes = [...replaced.map((job) => deleteJob(cronJob, job)), creation];
  return { writes, events, requeueAtMs, lastScheduleTime, replaced };
}

function buildJob(cronJob: CronJob, name: string, scheduledTime: string): KubeObject {
  const { metadata: { labels = {}, annotations } = {}, spec } = cronJob.spec.jobTemplate;
  const metadata = {
    name,
    namespace: cronJob.metadata.namespace ?? '',
    labels,
    annotations: { ...annotations, [scheduledAnnotation]: scheduledTime },
    ownerReferences: [controllerReference(cronJob)],
  };
  return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec };
}

const deleteJob = (cronJob: CronJob, job: Job): Write =>
  remove(job, {
    propagationPolicy: 'Background',
    onSuccess: () => normalEvent(cronJob, 'SuccessfulDelete', `Deleted job ${job.metadata.name}`),
    onFailure: ({ message }) => warningEvent(cronJob, 'FailedDelete', `Deleted job: ${message}`),
  });

function pruneHistory(cronJob: CronJob, jobs: readonly Job[], type: string, limit = Infinity) {
  const startOf = ({ status }: Job): string => status.startTime ?? '';
  const finished = jobs
    .filter((job) => finishedCondition(job)?.type === type)
    .sort((a, b) => startOf(a).localeCompare(startOf(b)));
  return finished
    .slice(0, Math.max(0, finished.length - limit))
    .map((job) => deleteJob(cronJob, job));
}

export const cronJobController: Reconciler<'CronJob'> = {
  kind: 'CronJob',
  identity: 'cronjob-controller',
  owns: ['Job'],
  filter: (cronJob) => !isTerminating(cronJob),
  reconcile: reconcileCronJob,
};
