// Validates a Job's status (KEP-4368), so that clients can rely on the times, counters and
// conditions of a finished Job regardless of which controller wrote them.
//
// Most rules run only if one of their inputs changed. A status that predates a rule, or that a spec
// change made invalid, therefore does not block unrelated updates.
import type { FieldError } from '../../../apimachinery/validation/field-error.ts';
import type { Json, JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { createUpdateValidator, type ObjectValidator } from '../../validation/validators.ts';
import {
  getObject,
  getBool,
  getInt,
  isSet,
  getOptionalInt,
  semanticDeepEqual,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { statusCountersValidator } from '../../validation/status.ts';
import { firstCommonIndex, parseIndexIntervals } from './indexes.ts';
import {
  checkJobStatusTransition,
  hasJobCondition,
  getJobStatus,
  type JobConditionType,
} from './job-status-transitions.ts';
import type { Release } from '../../../releases/release.ts';

const isFinished = (status: JsonObject): boolean =>
  hasJobCondition(status, 'Complete') || hasJobCondition(status, 'Failed');

/** Derived values that can trigger a rule, in addition to the status fields. */
const derivedInputs: Readonly<Record<string, (status: JsonObject) => boolean>> = {
  isFinished,
  isComplete: (status) => hasJobCondition(status, 'Complete'),
  isFailed: (status) => hasJobCondition(status, 'Failed'),
  isFailureTarget: (status) => hasJobCondition(status, 'FailureTarget'),
  isSuccessCriteriaMet: (status) => hasJobCondition(status, 'SuccessCriteriaMet'),
};

interface StatusRule {
  /** The rule runs if one of these inputs changed. An empty list means that it always runs. */
  readonly triggers: readonly string[];
  /**
   * The field to report, with its value unless it is `conditions`. If unset, the error is Required.
   */
  readonly field: string;
  /** Returns an error message if the status violates the rule. */
  readonly check: (status: JsonObject, spec: JsonObject) => string | false | undefined;
}

const mutuallyExclusive = (
  one: JobConditionType,
  other: JobConditionType,
  triggers: readonly string[] = [],
): StatusRule => ({
  triggers,
  field: 'conditions',
  check: (status) =>
    hasJobCondition(status, one) &&
    hasJobCondition(status, other) &&
    `cannot set ${one}=True and ${other}=true conditions`,
});

const requiresCondition = (
  one: JobConditionType,
  other: JobConditionType,
  triggers: readonly string[],
): StatusRule => ({
  triggers,
  field: 'conditions',
  check: (status) =>
    hasJobCondition(status, one) &&
    !hasJobCondition(status, other) &&
    `cannot set ${one}=True condition without the ${other}=true condition`,
});

const zeroWhenFinished = (field: string): StatusRule => ({
  triggers: ['isFinished', field],
  field,
  check: (status) =>
    isFinished(status) && getInt(status, field) > 0 && `${field}>0 is invalid for finished job`,
});

const validIndexes = (field: string): StatusRule => ({
  triggers: [field],
  field,
  check: (status, spec) => {
    if (field === 'failedIndexes' && !isSet(spec, 'backoffLimitPerIndex')) return undefined;
    const intervals = parseStatusIndexes(status, field, spec);
    return typeof intervals === 'string' && `error parsing ${field}: ${intervals}`;
  },
});

/** Returns undefined without `spec.completions`, because indexes cannot be range-checked then. */
const parseStatusIndexes = (status: JsonObject, field: string, spec: JsonObject) =>
  isSet(spec, 'completions')
    ? parseIndexIntervals(getString(status, field), getInt(spec, 'completions'))
    : undefined;

/** A suspended Job with zero completions completes without starting. */
const neverStarts = (spec: JsonObject): boolean =>
  getBool(spec, 'suspend') && getOptionalInt(spec, 'completions') === 0;

const uncountedPods = (status: JsonObject): readonly (readonly [list: string, uids: Json[]])[] =>
  ['succeeded', 'failed'].map((list) => {
    const uids = getObject(status, 'uncountedTerminatedPods')?.[list];
    return [list, Array.isArray(uids) ? uids : []];
  });

const rules: readonly StatusRule[] = [
  mutuallyExclusive('Complete', 'Failed', ['isComplete', 'isFailed']),
  mutuallyExclusive('Complete', 'FailureTarget', ['isComplete', 'isFailureTarget']),
  {
    triggers: ['isComplete', 'completionTime'],
    field: 'completionTime',
    check: (status) => {
      const isComplete = hasJobCondition(status, 'Complete');
      if (isSet(status, 'completionTime') === isComplete) return undefined;
      return isComplete
        ? 'completionTime is required for Complete jobs'
        : 'cannot set completionTime when there is no Complete=True condition';
    },
  },
  {
    triggers: ['startTime', 'completionTime'],
    field: 'completionTime',
    check: (status) =>
      Date.parse(getString(status, 'completionTime')) <
        Date.parse(getString(status, 'startTime')) && 'must be equal to or after `startTime`',
  },
  requiresCondition('Failed', 'FailureTarget', ['isFailed', 'failedIndexes']),
  requiresCondition('Complete', 'SuccessCriteriaMet', ['isComplete', 'isSuccessCriteriaMet']),
  zeroWhenFinished('active'),
  {
    triggers: ['isFinished', 'startTime'],
    field: 'startTime',
    check: (status, spec) =>
      isFinished(status) &&
      !isSet(status, 'startTime') &&
      !neverStarts(spec) &&
      'startTime is required for finished job',
  },
  {
    triggers: ['isFinished', 'uncountedTerminatedPods'],
    field: 'uncountedTerminatedPods',
    check: (status) =>
      isFinished(status) &&
      uncountedPods(status).some(([, uids]) => uids.length > 0) &&
      'must be empty for finished job',
  },
  validIndexes('completedIndexes'),
  validIndexes('failedIndexes'),
  {
    triggers: ['completedIndexes'],
    field: 'completedIndexes',
    check: (status, spec) =>
      getString(status, 'completedIndexes') !== '' &&
      getString(spec, 'completionMode') !== 'Indexed' &&
      'cannot set non-empty completedIndexes when non-indexed completion mode',
  },
  {
    triggers: ['failedIndexes'],
    field: 'failedIndexes',
    check: (status, spec) =>
      isSet(status, 'failedIndexes') &&
      !isSet(spec, 'backoffLimitPerIndex') &&
      'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
  },
  {
    triggers: ['completedIndexes', 'failedIndexes'],
    field: 'failedIndexes',
    check: (status, spec) => {
      const completed = parseStatusIndexes(status, 'completedIndexes', spec);
      const failed = parseStatusIndexes(status, 'failedIndexes', spec);
      if (typeof completed !== 'object' || typeof failed !== 'object') return undefined;
      const index = firstCommonIndex(completed, failed);
      return index !== undefined && `failedIndexes and completedIndexes overlap at index: ${index}`;
    },
  },
  zeroWhenFinished('terminating'),
  {
    triggers: ['ready', 'active'],
    field: 'ready',
    check: (status) =>
      isSet(status, 'ready') &&
      getInt(status, 'ready') > getInt(status, 'active') &&
      'cannot set more ready pods than active',
  },
  mutuallyExclusive('SuccessCriteriaMet', 'Failed'),
  mutuallyExclusive('SuccessCriteriaMet', 'FailureTarget'),
  {
    triggers: [],
    field: 'conditions',
    check: (status, spec) =>
      isSet(spec, 'successPolicy') &&
      hasJobCondition(status, 'Complete') &&
      !hasJobCondition(status, 'SuccessCriteriaMet') &&
      'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True',
  },
];

const checkStatusRules: ObjectValidator<KubeObject> = (job, ctx) => {
  const [status, old] = [getJobStatus(job), getJobStatus(ctx.old)];
  const hasChanged = (input: string): boolean => {
    const readInput = derivedInputs[input] ?? ((jobStatus: JsonObject) => jobStatus[input]);
    return !semanticDeepEqual(readInput(status), readInput(old));
  };
  for (const { triggers, field, check } of rules) {
    if (triggers.length > 0 && !triggers.some(hasChanged)) continue;
    const detail = check(status, getObject(job, 'spec') ?? {});
    if (typeof detail === 'string') reportError(ctx, status, field, detail);
  }
};

function reportError(
  ctx: ValidationContext<KubeObject>,
  status: JsonObject,
  field: string,
  detail: string,
): void {
  const path = `status.${field}`;
  if (field === 'conditions') ctx.invalidWithoutValue(path, detail);
  else if (isSet(status, field)) ctx.invalid(path, status[field], detail);
  else ctx.required(path, detail);
}

const checkUncounted: ObjectValidator<KubeObject> = (job, ctx) => {
  const seen = new Set<Json>();
  for (const [list, uids] of uncountedPods(getJobStatus(job)))
    ctx.each(`status.uncountedTerminatedPods.${list}`, uids, (uid) => {
      if (uid === '') ctx.invalid('', uid, 'must not be empty');
      else if (seen.has(uid)) ctx.duplicate('', uid);
      seen.add(uid);
    });
};

const counters = statusCountersValidator(['active', 'succeeded', 'failed', 'ready', 'terminating']);
const validateStatusFields = createUpdateValidator(checkUncounted, (job, ctx) => {
  // These rules came with Jobs that another controller manages (KEP-4368).
  if (!ctx.release.hasRule('JobManagedBy')) return;
  checkStatusRules(job, ctx);
  checkJobStatusTransition(job, ctx);
});

export const validateJobStatusUpdate = (
  job: KubeObject,
  old: KubeObject,
  release: Release,
): FieldError[] => [...counters(job, old, release), ...validateStatusFields(job, old, release)];
