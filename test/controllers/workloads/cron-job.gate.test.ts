import { cronJobController } from '../../../controllers/workloads/cron-job/cron-job.ts';
import { lastTimeMs, nextTimeMs } from '../../../controllers/workloads/cron-job/times.ts';
import { parseSchedule } from '../../../apiserver/kinds/batch/cron-job/schedule.ts';
import { reconcile, startMs, timeAt } from '../../support/servers/reconcile.ts';
import { cronJob, job, ownedBy, summarize } from '../../support/objects/workloads.ts';

test.each([
  ['*/15 * * * *', '2026-01-01T00:15:00Z', '2026-01-01T00:30:00Z'],
  ['30 8-18/5 * * mon-fri', '2026-01-02T18:30:00Z', '2026-01-05T08:30:00Z'],
  ['0 0 13 * fri', '2026-01-10T00:00:00Z', '2026-01-13T00:00:00Z'],
  ['0 0 */2 * fri', '2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z'],
  ['0 0 29 2 *', '2026-01-01T00:00:00Z', '2028-02-29T00:00:00Z'],
  ['@weekly', '2026-01-01T00:00:00Z', '2026-01-04T00:00:00Z'],
  ['@every 90s', '2026-01-01T00:00:10Z', '2026-01-01T00:01:40Z'],
  ['TZ=Asia/Kolkata 0 9 * * *', '2026-01-01T00:00:00Z', '2026-01-01T03:30:00Z'],
  ['TZ=Europe/Berlin 30 2 * * *', '2026-03-28T12:00:00Z', '2026-03-30T00:30:00Z'],
  ['TZ=Europe/Berlin 0 0 * * mon', '2026-03-28T23:00:00Z', '2026-03-29T22:00:00Z'],
  ['TZ=America/New_York 30 1 * * *', '2026-11-01T05:30:00Z', '2026-11-01T06:30:00Z'],
])('the schedule %s fires after %s at %s', (schedule, after, next) => {
  expect(nextTimeMs(parseSchedule(schedule), Date.parse(after))).toBe(Date.parse(next));
});

test('a schedule for February 30 never fires', () => {
  expect(nextTimeMs(parseSchedule('0 0 30 2 *'), startMs)).toBe(Infinity);
});

test.each([
  ['* * * * *', '2036-01-01T10:20:30Z', '2036-01-01T10:20:00Z'],
  ['0,1 9 * * *', '2026-03-05T08:00:00Z', '2026-03-04T09:01:00Z'],
  ['@every 1h', '2026-01-01T05:30:00Z', '2026-01-01T05:00:00Z'],
])('the last run of %s before %s is at %s', (schedule, now, last) => {
  expect(lastTimeMs(parseSchedule(schedule), startMs, Date.parse(now))).toBe(Date.parse(last));
});

const child = (name, type = undefined) => ({
  ...job(name),
  metadata: {
    name,
    annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': timeAt(0) },
    ...ownedBy(cronJob('c')),
  },
  status: { conditions: type && [{ type, status: 'True' }] },
});
const secondRun = `c-${startMs / 60_000 + 2}`;

test.each([
  ['starts only the latest missed run', {}, [child('a')], [`create ${secondRun}`]],
  ['does not start a run twice', {}, [child(secondRun)], []],
  ['waits for an active Job', { concurrencyPolicy: 'Forbid' }, [child('a')], []],
  [
    'replaces an active Job',
    { concurrencyPolicy: 'Replace' },
    [child('a')],
    ['delete a', `create ${secondRun}`],
  ],
  ['skips a run after its deadline', { startingDeadlineSeconds: 29 }, [], []],
  [
    'starts a run within its deadline',
    { startingDeadlineSeconds: 30 },
    [],
    [`create ${secondRun}`],
  ],
  [
    'prunes its history while suspended',
    { suspend: true, successfulJobsHistoryLimit: 1, failedJobsHistoryLimit: 0 },
    [child('a', 'Complete'), child('b', 'Complete'), child('f', 'Failed')],
    ['delete a', 'delete f'],
  ],
])('a CronJob %s', (_, spec, jobs, actions) => {
  const result = reconcile(cronJobController, [cronJob('c', spec), ...jobs], 150);
  expect(summarize(result)).toEqual(actions);
  expect(result.requeueAt).toBe(spec.suspend ? undefined : 180);
});

test.each([
  ['says nothing about a run that is past its deadline', { startingDeadlineSeconds: 10 }, 150, []],
  ['warns about more than 100 missed runs', {}, 6060, ['SuccessfulCreate', 'TooManyMissedTimes']],
  ['makes up no run long after a burst of them', { schedule: '0,30 1 * * *' }, 36_000, []],
])('a CronJob %s', (_, spec, seconds, reasons) => {
  const { events, requeueAt } = reconcile(cronJobController, [cronJob('c', spec)], seconds);
  expect(events.map((event) => event.split(':')[0])).toEqual(reasons);
  expect(requeueAt).toBeGreaterThan(seconds);
});

test('a Job is annotated with its scheduled time in the time zone of the CronJob', () => {
  const object = cronJob('c', { schedule: '0 20 * * *', timeZone: 'America/New_York' });
  const [{ object: created }] = reconcile(cronJobController, [object], 3600).writes;
  expect(Object.values(created.metadata.annotations)).toEqual(['2025-12-31T20:00:00-05:00']);
});
