// Validates transitions between the old and new status of a Job. Terminal conditions, counters and
// timestamps cannot be reverted.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import type { Rule } from '../../validation/validators.js';
import {
  child,
  children,
  flag,
  integer,
  isSet,
  optionalInteger,
  sameMeaning,
  text,
} from '../../validation/field-accessors.js';

export const statusOf = (job: JsonObject): JsonObject => child(job, 'status') ?? {};

export type Condition =
  'Complete' | 'Failed' | 'FailureTarget' | 'SuccessCriteriaMet' | 'Suspended';

export const holds = (status: JsonObject, type: Condition, as = 'True'): boolean =>
  children(status, 'conditions').some((one) => text(one, 'type') === type && one['status'] === as);

export const checkProgress: Rule<KubeObject> = (job, at) => {
  const [status, old] = [statusOf(job), statusOf(at.scope)];
  const spec = child(job, 'spec');
  const isLost = (type: Condition): boolean => holds(old, type) && !holds(status, type);
  for (const type of ['Failed', 'Complete', 'FailureTarget'] as const)
    if (isLost(type))
      at.wrong('status.conditions', `cannot disable the terminal ${type}=True condition`);
  // An elastic Indexed Job can scale down, which may lower `succeeded`.
  const mayShrink =
    text(spec, 'completionMode') === 'Indexed' &&
    optionalInteger(spec, 'completions') === optionalInteger(spec, 'parallelism');
  for (const field of mayShrink ? ['failed'] : ['failed', 'succeeded'])
    if (integer(status, field) < integer(old, field))
      at.invalid(`status.${field}`, integer(status, field), `cannot decrease the ${field} counter`);
  const isChanged = (field: string): boolean =>
    isSet(old, field) && !sameMeaning(status[field], old[field]);
  if (isSet(status, 'completionTime') && isChanged('completionTime'))
    at.invalid('status.completionTime', status['completionTime'], 'field is immutable');
  const isResumed = holds(old, 'Suspended') && holds(status, 'Suspended', 'False');
  if (isChanged('startTime') && !flag(spec, 'suspend') && !isResumed) {
    const why = 'field is immutable for unsuspended job once set';
    at.invalid('status.startTime', status['startTime'] ?? null, why);
  }
  if (isLost('SuccessCriteriaMet'))
    at.wrong('status.conditions', 'cannot disable the SuccessCriteriaMet=True condition');
  const isLate = holds(old, 'Complete') && !holds(old, 'SuccessCriteriaMet');
  if (isLate && holds(status, 'SuccessCriteriaMet')) {
    const why = 'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions';
    at.wrong('status.conditions', why);
  }
};
