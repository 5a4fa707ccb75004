// Validates a Job's `podFailurePolicy` (KEP-3329) and `successPolicy` (KEP-3998).
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  type Fact,
  facts,
  given,
  list,
  required,
  type Rule,
  unique,
} from '../../validation/validators.js';
import {
  asText,
  child,
  children,
  integer,
  isSet,
  optionalInteger,
  optionalText,
  text,
} from '../../validation/field-accessors.js';
import { itemsMax, notNegative, oneOf, qualifiedName } from '../../validation/value-validators.js';
import { countOf, intervalsOf } from './indexes.js';

/** The parts of the Job that its policies refer to. */
interface JobScope {
  readonly spec: JsonObject;
  readonly containers: ReadonlySet<string>;
}

const containerName: Fact<JobScope> = (value, at) => {
  if (!at.scope.containers.has(asText(value)))
    at.invalid(
      '',
      value,
      'must be one of the container or initContainer names in the pod template',
    );
};

const checkCodes: Rule = (codes, at) => {
  const values = Array.isArray(codes['values']) ? codes['values'] : [];
  if (values.length === 0) at.invalid('values', [], 'at least one value is required');
  at.check('values', values, itemsMax(255));
  at.each('values', values, (value) => {
    if (value === 0 && text(codes, 'operator') === 'In')
      at.invalid('', 0, 'must not be 0 for the In operator');
    unique(value, at);
  });
  const isOrdered = values.every(
    (value, index) => index === 0 || Number(values[index - 1]) <= Number(value),
  );
  if (!isOrdered) at.invalid('values', values, 'must be ordered');
};

const failureRule = facts<JobScope>(
  (rule, at) => {
    if (text(rule, 'action') === 'FailIndex' && !isSet(at.scope.spec, 'backoffLimitPerIndex'))
      at.invalid('action', 'FailIndex', 'requires the backoffLimitPerIndex to be set');
  },
  {
    onExitCodes: facts({ containerName: given(containerName) }, checkCodes),
    onPodConditions: [
      itemsMax(20),
      list({ type: qualifiedName, status: oneOf('False', 'True', 'Unknown') }),
    ],
  },
  (rule, at) => {
    const hasCodes = isSet(rule, 'onExitCodes');
    const hasConditions = children(rule, 'onPodConditions').length > 0;
    const what = 'OnExitCodes and OnPodConditions is';
    if (hasCodes && hasConditions) at.wrong('', `specifying both ${what} not supported`);
    if (!hasCodes && !hasConditions) at.wrong('', `specifying one of ${what} required`);
  },
);

const rulesMax = 20;
const podFailurePolicy = facts({ rules: [itemsMax(rulesMax), list(failureRule)] });

const successRule = facts<JobScope>((rule, at) => {
  const completions = integer(at.scope.spec, 'completions');
  const indexes = optionalText(rule, 'succeededIndexes');
  const count = optionalInteger(rule, 'succeededCount');
  if (indexes === undefined && count === undefined)
    at.required('', 'at least one of succeededCount or succeededIndexes must be specified');
  const intervals = indexes === undefined ? undefined : intervalsOf(indexes, completions);
  if (typeof intervals === 'string')
    at.invalid('succeededIndexes', indexes, `error parsing succeededIndexes: ${intervals}`);
  if (count === undefined) return;
  at.check('succeededCount', count, notNegative);
  const refuse = (max: number, what: string): void => {
    at.invalid(
      'succeededCount',
      count,
      `must be less than or equal to ${max} (the number of ${what})`,
    );
  };
  if (count > completions) refuse(completions, 'specified completions');
  else if (Array.isArray(intervals) && count > countOf(intervals))
    refuse(countOf(intervals), 'indexes in the specified succeededIndexes field');
});

const successPolicy = facts<JobScope>(
  (policy, at) => {
    if (text(at.scope.spec, 'completionMode') !== 'Indexed')
      at.invalid('', policy, 'requires indexed completion mode');
  },
  {
    rules: [
      required('at least one rules must be specified'),
      itemsMax(rulesMax),
      list(successRule),
    ],
  },
);

const policies = facts({ podFailurePolicy, successPolicy });

export const checkPolicies: Rule = (spec, at) => {
  const pod = child(spec, 'template', 'spec');
  const containers = [...children(pod, 'containers'), ...children(pod, 'initContainers')];
  policies(
    spec,
    at.with({ spec, containers: new Set(containers.map((item) => text(item, 'name'))) }),
  );
};
