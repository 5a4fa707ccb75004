// Strategy for CronJob. Validates the schedule, the time zone and the Job template.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  boolText,
  column,
  countOf,
  integerColumn,
  podTemplateColumns,
  selectorOf,
  textAt,
  textOf,
  withNameAndAge,
} from '../../columns/cells.js';
import { since } from '../../columns/duration.js';
import { jobSpec } from '../job/job-spec.js';
import { jobTemplateDefaults } from '../job/job.js';
import type { Kind } from '../../kind.js';
import { templateWarnings } from '../../core/pod/warnings.js';
import { always, defaults, whenEmpty } from '../../validation/defaults.js';
import { against, facts, given, optional, struct } from '../../validation/validators.js';
import { child, flag, optionalFlag } from '../../validation/field-accessors.js';
import { withStatus } from '../../validation/status.js';
import { format, notNegative, refused, textThat } from '../../validation/value-validators.js';
import { isTimeZone, scheduleProblem } from './schedule.js';

/** The controller appends `-` and ten digits to form the name of each Job. */
const nameMax = 52;

const schedule = format((text) => {
  const problem = scheduleProblem(text);
  return problem === undefined ? [] : [problem];
});

const zonePart = /^[A-Za-z.\-_0-9+]{1,14}$/;

const timeZone = format((zone) => {
  const isPart = (part: string): boolean =>
    part !== '.' && part !== '..' && !part.startsWith('-') && zonePart.test(part);
  if (zone === '') return ['timeZone must be nil or non-empty string'];
  if (!zone.split('/').every(isPart)) return [`unknown time zone ${zone}`];
  if (zone.toLowerCase() === 'local')
    return ['timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'];
  return isTimeZone(zone) ? [] : [`unknown time zone ${zone}`];
});

const cronJobSpec = facts({
  schedule: optional(schedule),
  startingDeadlineSeconds: notNegative,
  successfulJobsHistoryLimit: notNegative,
  failedJobsHistoryLimit: notNegative,
  timeZone: given(timeZone),
  jobTemplate: struct({
    spec: struct(
      facts(
        jobSpec,
        { selector: given(refused('`selector` will be auto-generated')) },
        (spec, at) => {
          if (flag(spec, 'manualSelector'))
            at.unsupported('manualSelector', true, ['nil', 'false']);
        },
      ),
    ),
  }),
});

const createdCronJob = facts({
  spec: {
    schedule: textThat(
      (text) => !text.includes('TZ'),
      'cannot use TZ or CRON_TZ in schedule, use timeZone field instead',
    ),
  },
  metadata: {
    name: textThat((name) => name.length <= nameMax, `must be no more than ${nameMax} characters`),
  },
});

function lastSchedule(cronJob: JsonObject, nowMs: number): string {
  const time = textAt(cronJob, 'status', 'lastScheduleTime');
  return time === '' ? '<none>' : since(time, nowMs);
}

export const cronJob: Kind = {
  shortNames: ['cj'],
  categories: ['all'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Schedule', 'Schedule in cron format.', 'spec.schedule'),
    column('Timezone', 'Time zone of the schedule.', textOf('spec.timeZone', '<none>')),
    column(
      'Suspend',
      'Whether new jobs are suspended.',
      (item) => boolText(optionalFlag(item, 'spec', 'suspend')),
      { type: 'boolean' },
    ),
    integerColumn('Active', 'Number of running jobs.', countOf('status.active')),
    column('Last Schedule', 'Time since a job was last started.', lastSchedule),
    ...podTemplateColumns(
      ['spec', 'jobTemplate', 'spec', 'template'],
      selectorOf('spec.jobTemplate.spec.selector'),
    ),
  ),

  applyDefaults: defaults({
    spec: always({
      concurrencyPolicy: whenEmpty('Allow'),
      suspend: false,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
      jobTemplate: defaults({ metadata: {}, spec: jobTemplateDefaults }),
    }),
  }),
  ...withStatus(),
  validate: against({ spec: struct(cronJobSpec) }),
  validateCreate: against(createdCronJob),
  warnings: (cron) =>
    templateWarnings(
      child(cron, 'spec', 'jobTemplate', 'spec', 'template'),
      'spec.jobTemplate.spec.template',
    ),
};
