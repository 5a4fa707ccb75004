// The real controllers do not follow `advanceTime`, so these cases write past times into statuses.
// Every time is hours away from a deadline, and no schedule fires during the test.
import { formatTime } from '../../../../apiserver/apimachinery/time.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { cronJob, job, ownedBy } from '../../../support/objects/workloads.ts';
import { flag, oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, patch, refTo, remove, setStatus } from '../steps.ts';

const hourMs = 3_600_000;
const startMs = Math.floor(systemClock.now() / hourMs) * hourMs;
const hoursAgo = (hours) => formatTime(startMs - hours * hourMs);

/** No Job controller acts on such a Job, so the test can write its status. */
const external = { managedBy: 'example.com/test' };

function statusOf(outcome, hours) {
  const lastTransitionTime = hoursAgo(hours);
  const types = {
    running: [],
    failing: ['FailureTarget'],
    failed: ['FailureTarget', 'Failed'],
    complete: ['SuccessCriteriaMet', 'Complete'],
  }[outcome];
  return {
    startTime: hoursAgo(hours + 1),
    completionTime: outcome === 'complete' ? lastTransitionTime : undefined,
    conditions: types.map((type) => ({ type, status: 'True', lastTransitionTime })),
  };
}

const outcomes = oneOf('running', 'failing', 'failed', 'complete', 'complete');

/** Creates the earlier Jobs of a CronJob, and the status that lists them. */
const createHistory = (id, jobs, lastRunHours) => async (context) => {
  const { client, namespace } = context;
  const owner = await client.get(refTo(`CronJob/${id}`, namespace));
  const active = [];
  for (const [at, { outcome, hours, isListed, isHeld }] of jobs.entries()) {
    const name = `${id}-j${at}`;
    const finalizers = isHeld ? ['example.com/hold'] : [];
    const metadata = { name, namespace, finalizers, ...ownedBy(owner) };
    const created = await client.create({ ...job(name, external), metadata });
    await setStatus(`Job/${name}`, statusOf(outcome, hours + at))(context);
    const { uid } = created.metadata;
    if (isListed) active.push({ apiVersion: 'batch/v1', kind: 'Job', namespace, name, uid });
  }
  const lastScheduleTime = lastRunHours && hoursAgo(lastRunHours);
  await setStatus(`CronJob/${id}`, { active, lastScheduleTime })(context);
};

/** Returns a schedule that last fired six hours ago, in a zone without daylight saving time. */
function scheduleOf(kind, timeZone) {
  const offsetHours = timeZone === 'Asia/Tokyo' ? 9 : 0;
  const due = new Date(startMs + (offsetHours - 6) * hourMs);
  const hour = due.getUTCHours();
  return {
    daily: `0 ${hour} * * *`,
    weekly: `0 ${hour} * * ${due.getUTCDay()}`,
    eitherDay: `0 ${hour} ${(due.getUTCDate() % 28) + 1} * ${due.getUTCDay()}`,
    twice: `0,30 ${hour} * * ?`,
    every: '@every 24h',
    never: '0 0 30 2 *',
  }[kind];
}

const cronJobCases = await randomCases({
  name: 'a CronJob starts, skips and prunes Jobs',
  namespace: 'cron',
  count: 50,
  fields: {
    kind: oneOf('daily', 'daily', 'weekly', 'eitherDay', 'twice', 'every', 'never'),
    timeZone: oneOf(undefined, 'Etc/UTC', 'Asia/Tokyo'),
    concurrencyPolicy: oneOf('Allow', 'Forbid', 'Replace'),
    startingDeadlineSeconds: oneOf(undefined, undefined, 3600, 36_000),
    lastRunHours: oneOf(undefined, 6, 30, 30, 30, 174, 4806),
    successfulLimit: oneOf(0, 1, 3),
    failedLimit: oneOf(0, 1),
    jobs: several(0, 3, {
      outcome: outcomes,
      hours: oneOf(10, 20, 30),
      isListed: oneOf(true, true, false),
      isHeld: rarely,
      isDeleted: rarely,
    }),
  },
  stepsOf({ kind, lastRunHours, successfulLimit, failedLimit, jobs, ...spec }, id) {
    const jobTemplate = { metadata: { labels: { app: id } }, spec: job(id, external).spec };
    const schedule = scheduleOf(kind, spec.timeZone);
    const limits = { successfulJobsHistoryLimit: 9, failedJobsHistoryLimit: 9 };
    const change = (fields) => patch(`CronJob/${id}`, { spec: fields });
    return [
      [
        create(cronJob(id, { ...spec, ...limits, schedule, jobTemplate, suspend: true })),
        createHistory(id, jobs, lastRunHours),
      ],
      jobs.map(
        ({ isDeleted }, at) =>
          isDeleted && remove(`Job/${id}-j${at}`, { propagationPolicy: 'Background' }),
      ),
      change({ suspend: false }),
      change({ successfulJobsHistoryLimit: successfulLimit, failedJobsHistoryLimit: failedLimit }),
    ];
  },
});

const ttlCases = await randomCases({
  name: 'a finished Job is deleted after its TTL',
  namespace: 'ttl',
  count: 25,
  fields: {
    outcome: outcomes,
    hours: oneOf(1, 10),
    ttls: several(2, 2, { seconds: oneOf(null, 0, 18_000, 2 ** 31 - 1) }),
    isHeld: flag,
  },
  stepsOf({ outcome, hours, ttls: [first, second], isHeld }, id) {
    const metadata = { name: id, finalizers: isHeld ? ['example.com/hold'] : [] };
    const spec = { ...external, ttlSecondsAfterFinished: first.seconds };
    const change = patch(`Job/${id}`, { spec: { ttlSecondsAfterFinished: second.seconds } });
    const isGone =
      !isHeld &&
      ['failed', 'complete'].includes(outcome) &&
      (first.seconds ?? Infinity) <= hours * 3600;
    return [
      [create({ ...job(id, spec), metadata }), setStatus(`Job/${id}`, statusOf(outcome, hours))],
      !isGone && change,
    ];
  },
});

export const scenarios = [cronJobCases, ttlCases];
