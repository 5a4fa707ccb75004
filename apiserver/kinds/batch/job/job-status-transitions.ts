// Validates transitions between the old and new status of a Job. Terminal conditions, counters and
// timestamps cannot be reverted.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import type { ObjectValidator } from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  isSet,
  getOptionalInt,
  semanticDeepEqual,
  getString,
} from '../../../apimachinery/field-accessors.ts';

export const getJobStatus = (job: JsonObject): JsonObject => getObject(job, 'status') ?? {};

export type JobConditionType =
  | 'Complete'
  | 'Failed'
  | 'FailureTarget'
  | 'SuccessCriteriaMet'
  | 'Suspended';

export const hasJobCondition = (
  status: JsonObject,
  type: JobConditionType,
  expected = 'True',
): boolean =>
  getObjects(status, 'conditions').some(
    (condition) => getString(condition, 'type') === type && condition['status'] === expected,
  );

export const checkJobStatusTransition: ObjectValidator<KubeObject> = (job, ctx) => {
  const [status, old] = [getJobStatus(job), getJobStatus(ctx.old)];
  const spec = getObject(job, 'spec');
  const wasRemoved = (type: JobConditionType): boolean =>
    hasJobCondition(old, type) && !hasJobCondition(status, type);
  for (const type of ['Failed', 'Complete', 'FailureTarget'] as const)
    if (wasRemoved(type))
      ctx.invalidWithoutValue(
        'status.conditions',
        `cannot disable the terminal ${type}=True condition`,
      );
  // An elastic Indexed Job can scale down, which may lower `succeeded`.
  const mayShrink =
    getString(spec, 'completionMode') === 'Indexed' &&
    getOptionalInt(spec, 'completions') === getOptionalInt(spec, 'parallelism');
  for (const field of mayShrink ? ['failed'] : ['failed', 'succeeded'])
    if (getInt(status, field) < getInt(old, field))
      ctx.invalid(`status.${field}`, getInt(status, field), `cannot decrease the ${field} counter`);
  const isChanged = (field: string): boolean =>
    isSet(old, field) && !semanticDeepEqual(status[field], old[field]);
  if (isSet(status, 'completionTime') && isChanged('completionTime'))
    ctx.invalid('status.completionTime', status['completionTime'], 'field is immutable');
  const isResumed =
    hasJobCondition(old, 'Suspended') && hasJobCondition(status, 'Suspended', 'False');
  if (isChanged('startTime') && !getBool(spec, 'suspend') && !isResumed) {
    const detail = 'field is immutable for unsuspended job once set';
    if (ctx.release.hasRule(36))
      ctx.invalid('status.startTime', status['startTime'] ?? null, detail);
    else ctx.required('status.startTime', 'startTime cannot be removed for unsuspended job');
  }
  if (wasRemoved('SuccessCriteriaMet'))
    ctx.invalidWithoutValue(
      'status.conditions',
      'cannot disable the SuccessCriteriaMet=True condition',
    );
  const completedWithoutCriteria =
    hasJobCondition(old, 'Complete') && !hasJobCondition(old, 'SuccessCriteriaMet');
  if (completedWithoutCriteria && hasJobCondition(status, 'SuccessCriteriaMet')) {
    const detail =
      'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions';
    ctx.invalidWithoutValue('status.conditions', detail);
  }
};
