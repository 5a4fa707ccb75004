// Formats the Status, Completions and Duration columns of a Job.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { conditionOf, textAt } from '../../columns/cells.js';
import { humanDuration } from '../../columns/duration.js';
import { isSet, integer } from '../../validation/field-accessors.js';

export function jobStatus(job: JsonObject): string {
  const holds = (type: string): boolean => textAt(conditionOf(job, type), 'status') === 'True';
  if (holds('Complete')) return 'Complete';
  if (holds('Failed')) return 'Failed';
  if (isSet(job, 'metadata', 'deletionTimestamp')) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(holds) ?? 'Running';
}

export function jobCompletions(job: JsonObject): string {
  const succeeded = integer(job, 'status', 'succeeded');
  if (isSet(job, 'spec', 'completions'))
    return `${succeeded}/${integer(job, 'spec', 'completions')}`;
  const parallelism = integer(job, 'spec', 'parallelism');
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

export function jobDuration(job: JsonObject, nowMs: number): string {
  const start = textAt(job, 'status', 'startTime');
  if (start === '') return '';
  const end = textAt(job, 'status', 'completionTime');
  return humanDuration((end === '' ? nowMs : Date.parse(end)) - Date.parse(start));
}
