// Validates a Job's `podFailurePolicy` (KEP-3329) and `successPolicy` (KEP-3998).
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  stopAtFirstError,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getInt,
  isSet,
  getOptionalInt,
  getOptionalString,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { maxItems, notNegative, oneOf, qualifiedName } from '../../validation/value-validators.ts';
import { countIndexes, parseIndexIntervals } from './indexes.ts';

/** The parts of the Job that its policies refer to. */
interface JobScope {
  readonly spec: JsonObject;
  readonly containers: ReadonlySet<string>;
}

const containerName: FieldValidator<JobScope> = (value, ctx) => {
  if (!ctx.scope.containers.has(stringOrEmpty(value)))
    ctx.invalid(
      '',
      value,
      'must be one of the container or initContainer names in the pod template',
      { reads: ['template.spec.containers', 'template.spec.initContainers'] },
    );
};

const checkExitCodes: ObjectValidator = (codes, ctx) => {
  const values = Array.isArray(codes['values']) ? codes['values'] : [];
  if (values.length === 0)
    ctx.invalid('values', codes['values'], 'at least one value is required', {
      origin: 'incomplete',
    });
  ctx.check('values', values, maxItems(255));
  ctx.each('values', values, (value) => {
    if (value === 0 && getString(codes, 'operator') === 'In')
      ctx.invalid('', 0, 'must not be 0 for the In operator');
    unique(value, ctx);
  });
  const isOrdered = values.every(
    (value, index) => index === 0 || Number(values[index - 1]) <= Number(value),
  );
  if (!isOrdered) ctx.invalid('values', values, 'must be ordered');
};

const requiredEnum = (...values: readonly string[]): FieldValidator =>
  mustBeNonEmpty(
    `valid values: [${values.map((value) => `"${value}"`).join(' ')}]`,
    oneOf(...values),
  );

const failureRule = objectValidator<JobScope>(
  (rule, ctx) => {
    if (getString(rule, 'action') === 'FailIndex' && !isSet(ctx.scope.spec, 'backoffLimitPerIndex'))
      ctx.invalid('action', 'FailIndex', 'requires the backoffLimitPerIndex to be set', {
        reads: ['backoffLimitPerIndex'],
      });
  },
  {
    action: requiredEnum('Count', 'FailIndex', 'FailJob', 'Ignore'),
    onExitCodes: objectValidator(
      { operator: requiredEnum('In', 'NotIn'), containerName: ifSet(containerName) },
      checkExitCodes,
    ),
    onPodConditions: [
      maxItems(20),
      eachItem({ type: qualifiedName, status: oneOf('False', 'True', 'Unknown') }),
    ],
  },
  (rule, ctx) => {
    const hasCodes = isSet(rule, 'onExitCodes');
    const hasConditions = getObjects(rule, 'onPodConditions').length > 0;
    const subject = 'OnExitCodes and OnPodConditions is';
    if (hasCodes && hasConditions)
      ctx.invalidWithoutValue('', `specifying both ${subject} not supported`);
    if (!hasCodes && !hasConditions)
      ctx.invalidWithoutValue('', `specifying one of ${subject} required`, {
        origin: 'incomplete',
      });
  },
);

const maxRules = 20;
const podFailurePolicy = objectValidator({ rules: [maxItems(maxRules), eachItem(failureRule)] });

const successRule = objectValidator<JobScope>((rule, ctx) => {
  const completions = getInt(ctx.scope.spec, 'completions');
  const indexes = getOptionalString(rule, 'succeededIndexes');
  const count = getOptionalInt(rule, 'succeededCount');
  if (indexes === undefined && count === undefined)
    ctx.required('', 'at least one of succeededCount or succeededIndexes must be specified');
  const intervals = indexes === undefined ? undefined : parseIndexIntervals(indexes, completions);
  if (typeof intervals === 'string')
    ctx.invalid('succeededIndexes', indexes, `error parsing succeededIndexes: ${intervals}`, {
      reads: ['completions'],
    });
  if (count === undefined) return;
  ctx.check('succeededCount', count, notNegative);
  const reject = (max: number, subject: string): void => {
    ctx.invalid(
      'succeededCount',
      count,
      `must be less than or equal to ${max} (the number of ${subject})`,
      { reads: ['completions', 'succeededIndexes'] },
    );
  };
  if (count > completions) reject(completions, 'specified completions');
  const indexCount = typeof intervals === 'object' ? countIndexes(intervals) : 0;
  if (intervals !== undefined && count > indexCount)
    reject(indexCount, 'indexes in the specified succeededIndexes field');
});

const successPolicy = stopAtFirstError<JobScope>(
  objectValidator((policy, ctx) => {
    if (getString(ctx.scope.spec, 'completionMode') !== 'Indexed')
      ctx.invalid('', policy, 'requires indexed completion mode', { reads: ['completionMode'] });
  }),
  {
    rules: [
      mustBeNonEmpty('at least one rules must be specified when the successPolicy is specified'),
      maxItems(maxRules),
      eachItem(successRule),
    ],
  },
);

const policies = objectValidator({ podFailurePolicy, successPolicy });

export const checkJobPolicies: ObjectValidator = (spec, ctx) => {
  const pod = getObject(spec, 'template', 'spec');
  const containers = [...getObjects(pod, 'containers'), ...getObjects(pod, 'initContainers')];
  policies(
    spec,
    ctx.withScope({ spec, containers: new Set(containers.map((item) => getString(item, 'name'))) }),
  );
};
