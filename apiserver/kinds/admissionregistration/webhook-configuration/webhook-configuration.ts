// Strategies for MutatingWebhookConfiguration and ValidatingWebhookConfiguration.
import { countCell, integerColumn, withNameAndAge } from '../../columns/cells.js';
import type { Kind } from '../../kind.js';
import { defaults, itemDefaults } from '../../validation/defaults.js';
import {
  createValidator,
  allOf,
  objectValidator,
  ifSet,
  stopAtFirstError,
  isRepeated,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  evenIfUnset,
  unique,
} from '../../validation/validators.js';
import {
  between,
  dns1035Label,
  labelSelector,
  listWhere,
  oneOf,
  subdomain,
  stringWhere,
} from '../../validation/value-validators.js';
import { webhookExpressionErrors } from '../cel-validation.js';
import { matchConditions } from './match-conditions.js';
import { matchRule } from './match-rules.js';
import { webhookClientConfig } from './webhook-client.js';

const acceptedReviewVersions = ['v1', 'v1beta1'];
const acceptedVersionList = acceptedReviewVersions.join(', ');

const fullyQualifiedName = stopAtFirstError(
  subdomain,
  stringWhere(
    (name) => name.split('.').length >= 3,
    'should be a domain with at least three segments separated by dots',
  ),
);

export const reviewVersions = allOf(
  eachItem((version, ctx) => {
    if (isRepeated(version, ctx)) ctx.invalid('', version, 'duplicate version');
    else dns1035Label(version, ctx);
  }),
  listWhere(
    (versions) => acceptedReviewVersions.some((version) => versions.includes(version)),
    `must include at least one of ${acceptedVersionList}`,
  ),
);

const webhook = objectValidator(
  {
    name: mustBeNonEmpty(fullyQualifiedName),
    rules: eachItem(matchRule),
    sideEffects: mustBeSet('must specify one of None, NoneOnDryRun', oneOf('None', 'NoneOnDryRun')),
    timeoutSeconds: ifSet(between(1, 30, 'the timeout value must be between 1 and 30 seconds')),
    namespaceSelector: labelSelector,
    objectSelector: labelSelector,
    clientConfig: evenIfUnset(webhookClientConfig),
    matchConditions,
    admissionReviewVersions: mustBeNonEmpty(
      `must specify one of ${acceptedVersionList}`,
      reviewVersions,
    ),
  },
  { name: ifNonEmpty(unique) },
);

const webhookKind = (isMutating: boolean): Kind => ({
  categories: ['api-extensions'],
  hasGeneration: true,
  columns: withNameAndAge(integerColumn('Webhooks', 'Number of webhooks.', countCell('webhooks'))),

  applyDefaults: defaults({
    webhooks: itemDefaults(
      {
        failurePolicy: 'Fail',
        matchPolicy: 'Equivalent',
        namespaceSelector: {},
        objectSelector: {},
        timeoutSeconds: 10,
      },
      isMutating ? { reinvocationPolicy: 'Never' } : {},
      {
        rules: itemDefaults({ scope: '*' }),
        clientConfig: defaults({ service: defaults({ port: 443 }) }),
      },
    ),
  }),
  validate: createValidator({ webhooks: eachItem(webhook) }),
  validateCel: webhookExpressionErrors,
  allowUnconditionalUpdate: false,
});

export const mutatingWebhookConfiguration = webhookKind(true);
export const validatingWebhookConfiguration = webhookKind(false);
