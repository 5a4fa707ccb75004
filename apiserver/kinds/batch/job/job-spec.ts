// Validates a JobSpec, in a Job or in the template of a CronJob.
import { podTemplateSpec } from '../../core/pod/template.ts';
import { objectValidator, ifSet, type ObjectValidator } from '../../validation/validators.ts';
import {
  getInt,
  isSet,
  getOptionalInt,
  getString,
  getOptionalString,
} from '../../../apimachinery/field-accessors.ts';
import {
  maxBytes,
  domainPath,
  notNegative,
  alwaysInvalid,
} from '../../validation/value-validators.ts';
import { checkJobPolicies } from './job-policies.ts';
/** Indexed Jobs are limited in size, because their lists of indexes are stored in the object. */
const maxIndexedCount = 100_000;
const highCompletions = 100_000;
const maxWithHighCompletions = 10_000;

const checkIndexed: ObjectValidator = (spec, ctx) => {
  const completions = getOptionalInt(spec, 'completions');
  const parallelism = getInt(spec, 'parallelism');
  const failed = getOptionalInt(spec, 'maxFailedIndexes');
  const atMostMessage = 'must be less than or equal to';
  if (completions === undefined) ctx.required('completions', 'when completion mode is Indexed');
  if (parallelism > maxIndexedCount)
    ctx.invalid(
      'parallelism',
      parallelism,
      `${atMostMessage} ${maxIndexedCount} when completion mode is Indexed`,
    );
  if (failed !== undefined && failed > (completions ?? failed))
    ctx.invalid('maxFailedIndexes', failed, `${atMostMessage} completions`);
  if (failed !== undefined && failed > maxIndexedCount)
    ctx.invalid('maxFailedIndexes', failed, `${atMostMessage} ${maxIndexedCount}`);
  if ((completions ?? 0) <= highCompletions || !isSet(spec, 'backoffLimitPerIndex')) return;
  const highCompletionsMessage = `${atMostMessage} ${maxWithHighCompletions} when completions are above ${highCompletions} and used with backoff limit per index`;
  if (failed === undefined)
    ctx.required(
      'maxFailedIndexes',
      `must be specified when completions is above ${highCompletions}`,
    );
  else if (failed > maxWithHighCompletions)
    ctx.invalid('maxFailedIndexes', failed, highCompletionsMessage);
  if (parallelism > maxWithHighCompletions)
    ctx.invalid('parallelism', parallelism, highCompletionsMessage);
};

const onlyIndexed = ifSet(
  alwaysInvalid('requires indexed completion mode', { reads: ['completionMode'] }),
);

const nonIndexed = objectValidator({
  backoffLimitPerIndex: onlyIndexed,
  maxFailedIndexes: onlyIndexed,
});

const checkCompletionMode: ObjectValidator = (spec, ctx) => {
  const mode = spec['completionMode'] ?? 'NonIndexed';
  if (mode === 'Indexed') checkIndexed(spec, ctx);
  else if (mode === 'NonIndexed') nonIndexed(spec, ctx);
  else ctx.unsupported('completionMode', mode, ['NonIndexed', 'Indexed']);
};

const checkReplacement: ObjectValidator = (spec, ctx) => {
  const policy = getOptionalString(spec, 'podReplacementPolicy');
  const supported = isSet(spec, 'podFailurePolicy')
    ? ['Failed']
    : ['Failed', 'TerminatingOrFailed'];
  if (policy !== undefined && !supported.includes(policy))
    ctx.unsupported('podReplacementPolicy', policy, supported);
};

const checkRestartPolicy: ObjectValidator = (spec, ctx) => {
  const field = 'template.spec.restartPolicy';
  const policy = getString(spec, 'template', 'spec', 'restartPolicy');
  if (policy === 'Always' || policy === '')
    ctx.required(field, 'valid values: "OnFailure", "Never"', {
      predicate: 'must be "OnFailure" or "Never"',
      corrections: ['OnFailure', 'Never'],
    });
  else if (policy !== 'OnFailure' && policy !== 'Never')
    ctx.unsupported(field, policy, ['OnFailure', 'Never']);
  else if (isSet(spec, 'podFailurePolicy') && policy !== 'Never')
    ctx.invalid(field, policy, 'only "Never" is supported when podFailurePolicy is specified');
};

export const jobSpec = objectValidator(
  {
    parallelism: notNegative,
    completions: notNegative,
    activeDeadlineSeconds: notNegative,
    backoffLimit: notNegative,
    ttlSecondsAfterFinished: notNegative,
    backoffLimitPerIndex: notNegative,
    maxFailedIndexes: notNegative,
  },
  (spec, ctx) => {
    if (isSet(spec, 'maxFailedIndexes') && !isSet(spec, 'backoffLimitPerIndex'))
      ctx.required('backoffLimitPerIndex', 'when maxFailedIndexes is specified');
  },
  checkCompletionMode,
  { managedBy: ifSet(domainPath, maxBytes(63)) },
  checkJobPolicies,
  checkReplacement,
  { template: podTemplateSpec },
  checkRestartPolicy,
);
