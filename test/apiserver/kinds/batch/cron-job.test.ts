import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { validateSchedule } from '../../../../apiserver/kinds/batch/cron-job/schedule.ts';
import { created, createErrors, expectErrors, objectOf, strategyOf } from '../support.ts';

const once: JsonObject = {
  containers: [{ name: 'web', image: 'nginx:1.27' }],
  restartPolicy: 'Never',
};

describe('a CronJob', () => {
  const crons = strategyOf('cronjobs.batch');
  const cron = objectOf('CronJob', 'nightly', {
    spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec: once } } } },
  });

  it('gets defaults', () => {
    expect(created(crons, cron)['spec']).toMatchObject({
      concurrencyPolicy: 'Allow',
      failedJobsHistoryLimit: 1,
      successfulJobsHistoryLimit: 3,
      suspend: false,
    });
    expect(createErrors(crons, cron)).toEqual([]);
  });

  it.each<[string, Json, string]>([
    [
      'spec.schedule',
      'daily',
      'spec.schedule: Invalid value: "daily": expected exactly 5 fields, found 1: [daily]',
    ],
    [
      'spec.schedule',
      'TZ=UTC 0 3 * * *',
      'spec.schedule: Invalid value: "TZ=UTC 0 3 * * *": cannot use TZ or CRON_TZ in schedule, use timeZone field instead',
    ],
    [
      'spec.timeZone',
      'Mars/Base',
      'spec.timeZone: Invalid value: "Mars/Base": unknown time zone Mars/Base',
    ],
    [
      'spec.timeZone',
      'europe/berlin',
      'spec.timeZone: Invalid value: "europe/berlin": unknown time zone europe/berlin',
    ],
    [
      'spec.timeZone',
      'local',
      'spec.timeZone: Invalid value: "local": timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones',
    ],
    [
      'metadata.name',
      'a'.repeat(53),
      `metadata.name: Invalid value: "${'a'.repeat(53)}": must be no more than 52 characters`,
    ],
    [
      'spec.successfulJobsHistoryLimit',
      -1,
      'spec.successfulJobsHistoryLimit: Invalid value: -1: must be greater than or equal to 0',
    ],
  ])('rejects %s %s', (path, value, error) => {
    expectErrors(crons, cron, [[path, value]], [error]);
  });

  it.each([
    '* * * * *',
    '*/5 0-6 1,15 jan-mar mon-fri',
    '@daily',
    '@every 1h30m',
    '59 23 31 2 *',
    '? 1 ? * ?',
    '5/15,*-x,,007 +1 */1000 JAN-Mar *',
    '@every -5s',
    'TZ=Europe/Berlin 0 3 * * *',
    'CRON_TZ= @hourly',
  ])('accepts the schedule %s', (schedule) => {
    expect(validateSchedule(schedule)).toBeUndefined();
  });

  it.each([
    ['60 * * * *', 'end of range (60) above maximum (59): 60'],
    ['* * 0 * *', 'beginning of range (0) below minimum (1): 0'],
    ['5-3 * * * *', 'beginning of range (5) beyond end of range (3): 5-3'],
    ['*/0 * * * *', 'step of range should be a positive number: */0'],
    ['1-2-3 * * * *', 'too many hyphens: 1-2-3'],
    ['*/2/3 * * * *', 'too many slashes: */2/3'],
    ['*/1,*/2,5/2,60/2 * * * *', 'beginning of range (60) beyond end of range (59): 60/2'],
    ['a * * * *', 'failed to parse int from a: strconv.Atoi: parsing "a": invalid syntax'],
    ['@often', 'unrecognized descriptor: @often'],
    ['', 'empty spec string'],
    ['1-x-3 * * * *', 'too many hyphens: 1-x-3'],
    ['1-x * * * *', 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'],
    ['5/ * * * *', 'failed to parse int from : strconv.Atoi: parsing "": invalid syntax'],
    ['*/-2 * * * *', 'negative number (-2) not allowed: -2'],
    [
      '99999999999999999999 * * * *',
      'failed to parse int from 99999999999999999999: strconv.Atoi: parsing "99999999999999999999": value out of range',
    ],
    ['* jan * * *', 'failed to parse int from jan: strconv.Atoi: parsing "jan": invalid syntax'],
    ['* * * * fri-sun', 'beginning of range (5) beyond end of range (0): fri-sun'],
    ['5,70 * 0 * *', 'end of range (70) above maximum (59): 70'],
    ['TZ=Mars * * * * *', 'provided bad location Mars: unknown time zone Mars'],
    ['@every 1d', 'failed to parse duration @every 1d: time: unknown unit "d" in duration "1d"'],
    ['@every 1h30', 'failed to parse duration @every 1h30: time: missing unit in duration "1h30"'],
    ['@every x', 'failed to parse duration @every x: time: invalid duration "x"'],
  ])('reports the error in the schedule %s', (schedule, problem) => {
    expect(validateSchedule(schedule)).toBe(problem);
  });

  it('accepts a schedule with 250,000 repeated ranges', () => {
    expect(validateSchedule(`${'5-9,'.repeat(250_000)} * * * *`)).toBeUndefined();
  });
});
