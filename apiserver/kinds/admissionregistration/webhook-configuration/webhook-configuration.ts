// Strategies for MutatingWebhookConfiguration and ValidatingWebhookConfiguration.
import { countOf, integerColumn, withNameAndAge } from '../../columns/cells.js';
import type { Kind } from '../../kind.js';
import { defaults, each } from '../../validation/defaults.js';
import {
  against,
  all,
  facts,
  given,
  inTurn,
  isRepeated,
  list,
  optional,
  present,
  required,
  struct,
  unique,
} from '../../validation/validators.js';
import {
  between,
  dns1035Label,
  labelSelector,
  listThat,
  oneOf,
  subdomain,
  textThat,
} from '../../validation/value-validators.js';
import { webhookExpressionErrors } from '../cel-validation.js';
import { matchConditions } from './match-conditions.js';
import { matchRule } from './match-rules.js';
import { webhookClient } from './webhook-client.js';

const accepted = ['v1', 'v1beta1'];
const acceptedText = accepted.join(', ');

const fullName = inTurn(
  subdomain,
  textThat(
    (name) => name.split('.').length >= 3,
    'should be a domain with at least three segments separated by dots',
  ),
);

const reviewVersions = all(
  list((version, at) => {
    if (isRepeated(version, at)) at.invalid('', version, 'duplicate version');
    else dns1035Label(version, at);
  }),
  listThat(
    (versions) => accepted.some((version) => versions.includes(version)),
    `must include at least one of ${acceptedText}`,
  ),
);

const webhook = facts(
  {
    name: required(fullName),
    rules: list(matchRule),
    sideEffects: present('must specify one of None, NoneOnDryRun', oneOf('None', 'NoneOnDryRun')),
    timeoutSeconds: given(between(1, 30, 'the timeout value must be between 1 and 30 seconds')),
    namespaceSelector: labelSelector,
    objectSelector: labelSelector,
    clientConfig: struct(webhookClient),
    matchConditions,
    admissionReviewVersions: required(`must specify one of ${acceptedText}`, reviewVersions),
  },
  { name: optional(unique) },
);

const webhookKind = (isMutating: boolean): Kind => ({
  categories: ['api-extensions'],
  hasGeneration: true,
  columns: withNameAndAge(integerColumn('Webhooks', 'Number of webhooks.', countOf('webhooks'))),

  applyDefaults: defaults({
    webhooks: each(
      {
        failurePolicy: 'Fail',
        matchPolicy: 'Equivalent',
        namespaceSelector: {},
        objectSelector: {},
        timeoutSeconds: 10,
      },
      isMutating ? { reinvocationPolicy: 'Never' } : {},
      {
        rules: each({ scope: '*' }),
        clientConfig: defaults({ service: defaults({ port: 443 }) }),
      },
    ),
  }),
  validate: against({ webhooks: list(webhook) }),
  rules: webhookExpressionErrors,
  allowUnconditionalUpdate: false,
});

export const mutatingWebhookConfiguration = webhookKind(true);
export const validatingWebhookConfiguration = webhookKind(false);
