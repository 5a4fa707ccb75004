// Validates a Job's status (KEP-4368), so that clients can rely on the times, counters and
// conditions of a finished Job regardless of which controller wrote them.
//
// Most rules run only if one of their inputs changed. A status that predates a rule, or that a spec
// change made invalid, therefore does not block unrelated updates.
import type { FieldError } from '../../../apimachinery/validation/field-error.js';
import type { Json, JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { againstOld, type Rule } from '../../validation/validators.js';
import {
  child,
  flag,
  integer,
  isSet,
  optionalInteger,
  sameMeaning,
  text,
} from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { checkCounters } from '../../validation/status.js';
import { firstShared, intervalsOf } from './indexes.js';
import { checkProgress, holds, statusOf, type Condition } from './job-status-transitions.js';

const isFinished = (status: JsonObject): boolean =>
  holds(status, 'Complete') || holds(status, 'Failed');

/** Derived values that can trigger a rule, in addition to the status fields. */
const subjects: Readonly<Record<string, (status: JsonObject) => boolean>> = {
  isFinished,
  isComplete: (status) => holds(status, 'Complete'),
  isFailed: (status) => holds(status, 'Failed'),
  isToFail: (status) => holds(status, 'FailureTarget'),
  isToSucceed: (status) => holds(status, 'SuccessCriteriaMet'),
};

interface StatusRule {
  /** The rule runs if one of these inputs changed. An empty list means that it always runs. */
  readonly about: readonly string[];
  /**
   * The field to report, with its value unless it is `conditions`. If unset, the error is Required.
   */
  readonly field: string;
  /** Returns an error message if the status violates the rule. */
  readonly wrong: (status: JsonObject, spec: JsonObject) => string | false | undefined;
}

const both = (one: Condition, other: Condition, about: readonly string[] = []): StatusRule => ({
  about,
  field: 'conditions',
  wrong: (status) =>
    holds(status, one) &&
    holds(status, other) &&
    `cannot set ${one}=True and ${other}=true conditions`,
});

const needs = (one: Condition, other: Condition, about: readonly string[]): StatusRule => ({
  about,
  field: 'conditions',
  wrong: (status) =>
    holds(status, one) &&
    !holds(status, other) &&
    `cannot set ${one}=True condition without the ${other}=true condition`,
});

const noneLeft = (field: string): StatusRule => ({
  about: ['isFinished', field],
  field,
  wrong: (status) =>
    isFinished(status) && integer(status, field) > 0 && `${field}>0 is invalid for finished job`,
});

const wellFormed = (field: string): StatusRule => ({
  about: [field],
  field,
  wrong: (status, spec) => {
    const intervals = intervalsIn(status, field, spec);
    return typeof intervals === 'string' && `error parsing ${field}: ${intervals}`;
  },
});

/** Returns undefined without `spec.completions`, because indexes cannot be range-checked then. */
const intervalsIn = (status: JsonObject, field: string, spec: JsonObject) =>
  isSet(spec, 'completions')
    ? intervalsOf(text(status, field), integer(spec, 'completions'))
    : undefined;

/** A suspended Job with zero completions completes without starting. */
const neverStarts = (spec: JsonObject): boolean =>
  flag(spec, 'suspend') && optionalInteger(spec, 'completions') === 0;

const uncounted = (status: JsonObject): readonly (readonly [list: string, uids: Json[]])[] =>
  ['succeeded', 'failed'].map((list) => {
    const uids = child(status, 'uncountedTerminatedPods')?.[list];
    return [list, Array.isArray(uids) ? uids : []];
  });

const rules: readonly StatusRule[] = [
  both('Complete', 'Failed', ['isComplete', 'isFailed']),
  both('Complete', 'FailureTarget', ['isComplete', 'isToFail']),
  {
    about: ['isComplete', 'completionTime'],
    field: 'completionTime',
    wrong: (status) => {
      const isComplete = holds(status, 'Complete');
      if (isSet(status, 'completionTime') === isComplete) return undefined;
      return isComplete
        ? 'completionTime is required for Complete jobs'
        : 'cannot set completionTime when there is no Complete=True condition';
    },
  },
  {
    about: ['startTime', 'completionTime'],
    field: 'completionTime',
    wrong: (status) =>
      Date.parse(text(status, 'completionTime')) < Date.parse(text(status, 'startTime')) &&
      'must be equal to or after `startTime`',
  },
  needs('Failed', 'FailureTarget', ['isFailed', 'failedIndexes']),
  needs('Complete', 'SuccessCriteriaMet', ['isComplete', 'isToSucceed']),
  noneLeft('active'),
  {
    about: ['isFinished', 'startTime'],
    field: 'startTime',
    wrong: (status, spec) =>
      isFinished(status) &&
      !isSet(status, 'startTime') &&
      !neverStarts(spec) &&
      'startTime is required for finished job',
  },
  {
    about: ['isFinished', 'uncountedTerminatedPods'],
    field: 'uncountedTerminatedPods',
    wrong: (status) =>
      isFinished(status) &&
      uncounted(status).some(([, uids]) => uids.length > 0) &&
      'must be empty for finished job',
  },
  wellFormed('completedIndexes'),
  wellFormed('failedIndexes'),
  {
    about: ['completedIndexes'],
    field: 'completedIndexes',
    wrong: (status, spec) =>
      text(status, 'completedIndexes') !== '' &&
      text(spec, 'completionMode') !== 'Indexed' &&
      'cannot set non-empty completedIndexes when non-indexed completion mode',
  },
  {
    about: ['failedIndexes'],
    field: 'failedIndexes',
    wrong: (status, spec) =>
      isSet(status, 'failedIndexes') &&
      !isSet(spec, 'backoffLimitPerIndex') &&
      'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
  },
  {
    about: ['completedIndexes', 'failedIndexes'],
    field: 'failedIndexes',
    wrong: (status, spec) => {
      const completed = intervalsIn(status, 'completedIndexes', spec);
      const failed = intervalsIn(status, 'failedIndexes', spec);
      if (typeof completed !== 'object' || typeof failed !== 'object') return undefined;
      const index = firstShared(completed, failed);
      return index !== undefined && `failedIndexes and completedIndexes overlap at index: ${index}`;
    },
  },
  noneLeft('terminating'),
  {
    about: ['ready', 'active'],
    field: 'ready',
    wrong: (status) =>
      integer(status, 'ready') > integer(status, 'active') &&
      'cannot set more ready pods than active',
  },
  both('SuccessCriteriaMet', 'Failed'),
  both('SuccessCriteriaMet', 'FailureTarget'),
  {
    about: [],
    field: 'conditions',
    wrong: (status, spec) =>
      isSet(spec, 'successPolicy') &&
      holds(status, 'Complete') &&
      !holds(status, 'SuccessCriteriaMet') &&
      'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True',
  },
];

const checkWhole: Rule<KubeObject> = (job, at) => {
  const [status, old] = [statusOf(job), statusOf(at.scope)];
  const isNew = (subject: string): boolean => {
    const valueIn = subjects[subject] ?? ((one: JsonObject) => one[subject]);
    return !sameMeaning(valueIn(status), valueIn(old));
  };
  for (const { about, field, wrong } of rules) {
    if (about.length > 0 && !about.some(isNew)) continue;
    const why = wrong(status, child(job, 'spec') ?? {});
    if (typeof why === 'string') tell(at, status, field, why);
  }
};

function tell(at: Place<KubeObject>, status: JsonObject, field: string, why: string): void {
  const path = `status.${field}`;
  if (field === 'conditions') at.wrong(path, why);
  else if (isSet(status, field)) at.invalid(path, status[field], why);
  else at.required(path, why);
}

const checkUncounted: Rule<KubeObject> = (job, at) => {
  const seen = new Set<Json>();
  for (const [list, uids] of uncounted(statusOf(job)))
    at.each(`status.uncountedTerminatedPods.${list}`, uids, (uid) => {
      if (uid === '') at.invalid('', uid, 'must not be empty');
      else if (seen.has(uid)) at.duplicate('', uid);
      seen.add(uid);
    });
};

const counters = checkCounters(['active', 'succeeded', 'failed', 'ready', 'terminating']);
const progress = againstOld(checkUncounted, checkWhole, checkProgress);

export const checkJobStatus = (job: KubeObject, old: KubeObject): FieldError[] => [
  ...counters(job, old),
  ...progress(job, old),
];
