// Validates a JobSpec, in a Job or in the template of a CronJob.
import { podTemplateSpec } from '../../core/pod/template.js';
import { dependingOn } from '../../validation/union-validators.js';
import { facts, given, type Rule } from '../../validation/validators.js';
import { integer, isSet, optionalInteger, text } from '../../validation/field-accessors.js';
import { bytesMax, domainPath, notNegative, refused } from '../../validation/value-validators.js';
import { checkPolicies } from './job-policies.js';
/** Indexed Jobs are limited in size, because their lists of indexes are stored in the object. */
const indexedMax = 100_000;
const highCompletions = 100_000;
const highMax = 10_000;

const checkIndexed: Rule = (spec, at) => {
  const completions = optionalInteger(spec, 'completions');
  const parallelism = integer(spec, 'parallelism');
  const failed = optionalInteger(spec, 'maxFailedIndexes');
  const most = 'must be less than or equal to';
  if (completions === undefined) at.required('completions', 'when completion mode is Indexed');
  if (parallelism > indexedMax)
    at.invalid('parallelism', parallelism, `${most} ${indexedMax} when completion mode is Indexed`);
  if (failed !== undefined && failed > (completions ?? failed))
    at.invalid('maxFailedIndexes', failed, `${most} completions`);
  if (failed !== undefined && failed > indexedMax)
    at.invalid('maxFailedIndexes', failed, `${most} ${indexedMax}`);
  if ((completions ?? 0) <= highCompletions || !isSet(spec, 'backoffLimitPerIndex')) return;
  const above = `${most} ${highMax} when completions are above ${highCompletions} and used with backoff limit per index`;
  if (failed === undefined)
    at.required(
      'maxFailedIndexes',
      `must be specified when completions is above ${highCompletions}`,
    );
  else if (failed > highMax) at.invalid('maxFailedIndexes', failed, above);
  if (parallelism > highMax) at.invalid('parallelism', parallelism, above);
};

const onlyIndexed = given(refused('requires indexed completion mode'));

const checkReplacement: Rule = (spec, at) => {
  const policy = text(spec, 'podReplacementPolicy');
  if (isSet(spec, 'podFailurePolicy') && policy !== '' && policy !== 'Failed')
    at.unsupported('podReplacementPolicy', policy, ['Failed']);
};

const checkRestartPolicy: Rule = (spec, at) => {
  const field = 'template.spec.restartPolicy';
  const policy = text(spec, 'template', 'spec', 'restartPolicy');
  if (policy === 'Always' || policy === '')
    at.required(field, 'valid values: "OnFailure", "Never"');
  else if (policy !== 'OnFailure' && policy !== 'Never')
    at.unsupported(field, policy, ['OnFailure', 'Never']);
  else if (isSet(spec, 'podFailurePolicy') && policy !== 'Never')
    at.invalid(field, policy, 'only "Never" is supported when podFailurePolicy is specified');
};

export const jobSpec = facts(
  {
    parallelism: notNegative,
    completions: notNegative,
    activeDeadlineSeconds: notNegative,
    backoffLimit: notNegative,
    ttlSecondsAfterFinished: notNegative,
    backoffLimitPerIndex: notNegative,
    maxFailedIndexes: notNegative,
  },
  (spec, at) => {
    if (isSet(spec, 'maxFailedIndexes') && !isSet(spec, 'backoffLimitPerIndex'))
      at.required('backoffLimitPerIndex', 'when maxFailedIndexes is specified');
  },
  dependingOn('completionMode', {
    Indexed: checkIndexed,
    otherwise: { backoffLimitPerIndex: onlyIndexed, maxFailedIndexes: onlyIndexed },
  }),
  { managedBy: given(domainPath, bytesMax(63)) },
  checkPolicies,
  checkReplacement,
  { template: podTemplateSpec },
  checkRestartPolicy,
);
