// Strategy for CronJob. Validates the schedule, the time zone and the Job template.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  formatBool,
  column,
  countCell,
  integerColumn,
  podTemplateColumns,
  selectorCell,
  scalarAt,
  stringCell,
  withNameAndAge,
} from '../../columns/cells.ts';
import { ageOf } from '../../columns/duration.ts';
import type { Cell } from '../../resource.ts';
import { jobSpec } from '../job/job-spec.ts';
import { jobTemplateDefaults } from '../job/job.ts';
import type { Kind } from '../../kind.ts';
import { podTemplateWarnings } from '../../core/pod/warnings.ts';
import { defaultObject, defaults, whenEmpty, type Defaulter } from '../../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  ifSet,
  ifNonEmpty,
  evenIfUnset,
} from '../../validation/validators.ts';
import { getBool, getOptionalBool } from '../../../apimachinery/field-accessors.ts';
import { withStatus } from '../../validation/status.ts';
import {
  stringFormat,
  notNegative,
  alwaysInvalid,
  stringWhere,
} from '../../validation/value-validators.ts';
import { isTimeZone, validateSchedule } from './schedule.ts';
import { previouslyInvalid, untouched } from '../../validation/ratcheting.ts';

/** The controller appends `-` and ten digits to form the name of each Job. */
const maxNameLength = 52;

const schedule = stringFormat((text) => {
  const error = validateSchedule(text);
  return error === undefined ? [] : [error];
});

const zonePart = /^[A-Za-z.\-_0-9+]{1,14}$/;

const timeZone = stringFormat((zone) => {
  const isPart = (part: string): boolean =>
    part !== '.' && part !== '..' && !part.startsWith('-') && zonePart.test(part);
  if (zone === '') return ['timeZone must be nil or non-empty string'];
  if (!zone.split('/').every(isPart)) return [`unknown time zone ${zone}`];
  if (zone.toLowerCase() === 'local')
    return ['timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'];
  return isTimeZone(zone) ? [] : [`unknown time zone ${zone}`];
});

const cronJobSpec = objectValidator({
  schedule: ifNonEmpty(
    schedule,
    stringWhere(
      (text) => !text.includes('TZ'),
      'cannot use TZ or CRON_TZ in schedule, use timeZone field instead',
    ),
  ),
  startingDeadlineSeconds: notNegative,
  successfulJobsHistoryLimit: notNegative,
  failedJobsHistoryLimit: notNegative,
  timeZone: ifSet(timeZone),
  jobTemplate: evenIfUnset({
    spec: evenIfUnset(
      objectValidator(
        jobSpec,
        { selector: ifSet(alwaysInvalid('`selector` will be auto-generated')) },
        (spec, ctx) => {
          if (getBool(spec, 'manualSelector'))
            ctx.unsupported('manualSelector', true, ['nil', 'false']);
        },
      ),
    ),
  }),
});

const createOnlyChecks = objectValidator({
  metadata: {
    name: stringWhere(
      (name) => name.length <= maxNameLength,
      `must be no more than ${maxNameLength} characters`,
    ),
  },
});

function formatLastSchedule(cronJob: JsonObject): Cell {
  const time = scalarAt(cronJob, 'status', 'lastScheduleTime');
  return time === '' ? '<none>' : ageOf(time);
}

export const cronJobDefaults = (jobDefaults: Defaulter): Defaulter =>
  defaults({
    spec: defaultObject({
      concurrencyPolicy: whenEmpty('Allow'),
      suspend: false,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
      jobTemplate: defaults({ metadata: {}, spec: jobDefaults }),
    }),
  });

export const cronJob: Kind = {
  shortNames: ['cj'],
  categories: ['all'],
  hasGeneration: true,
  columns: withNameAndAge(
    column('Schedule', 'Schedule in cron format.', 'spec.schedule'),
    column('Timezone', 'Time zone of the schedule.', stringCell('spec.timeZone', '<none>')),
    column(
      'Suspend',
      'Whether new jobs are suspended.',
      (item) => formatBool(getOptionalBool(item, 'spec', 'suspend')),
      { type: 'boolean' },
    ),
    integerColumn('Active', 'Number of running jobs.', countCell('status.active')),
    column('Last Schedule', 'Time since a job was last started.', formatLastSchedule),
    ...podTemplateColumns(
      ['spec', 'jobTemplate', 'spec', 'template'],
      selectorCell('spec.jobTemplate.spec.selector'),
    ),
  ),

  applyDefaults: cronJobDefaults(jobTemplateDefaults),
  ...withStatus(),
  validate: createValidator({ spec: evenIfUnset(cronJobSpec) }),
  validateCreate: createValidator(createOnlyChecks),
  warnings: podTemplateWarnings('spec.jobTemplate.spec.template'),
  checksNameOn: ['create'],
  checksFinalizerNamesOn: ['create', 'update'],
  ratchets: [
    previouslyInvalid(/^spec\.schedule$/, /cannot use TZ/),
    untouched(/^(spec\.timeZone)$/),
  ],
};
