// Formats the Status, Completions and Duration columns of a Job.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { findCondition, scalarAt } from '../../columns/cells.js';
import { humanDuration } from '../../columns/duration.js';
import { isSet, getInt } from '../../../apimachinery/field-accessors.js';

export function formatJobStatus(job: JsonObject): string {
  const hasCondition = (type: string): boolean =>
    scalarAt(findCondition(job, type), 'status') === 'True';
  if (hasCondition('Complete')) return 'Complete';
  if (hasCondition('Failed')) return 'Failed';
  if (isSet(job, 'metadata', 'deletionTimestamp')) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(hasCondition) ?? 'Running';
}

export function formatJobCompletions(job: JsonObject): string {
  const succeeded = getInt(job, 'status', 'succeeded');
  if (isSet(job, 'spec', 'completions'))
    return `${succeeded}/${getInt(job, 'spec', 'completions')}`;
  const parallelism = getInt(job, 'spec', 'parallelism');
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

export function formatJobDuration(job: JsonObject, nowMs: number): string {
  const start = scalarAt(job, 'status', 'startTime');
  if (start === '') return '';
  const end = scalarAt(job, 'status', 'completionTime');
  return humanDuration((end === '' ? nowMs : Date.parse(end)) - Date.parse(start));
}
