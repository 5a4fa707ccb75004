// Strategies for MutatingWebhookConfiguration and ValidatingWebhookConfiguration.
import { countCell, integerColumn, withNameAndAge } from '../../columns/cells.ts';
import type { Kind } from '../../kind.ts';
import { defaults, itemDefaults } from '../../validation/defaults.ts';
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
  type FieldValidator,
} from '../../validation/validators.ts';
import {
  between,
  dns1035Label,
  labelSelector,
  listWhere,
  oneOf,
  subdomain,
  stringWhere,
  stringFormat,
} from '../../validation/value-validators.ts';
import { webhookExpressionErrors } from '../cel-validation.ts';
import { matchConditions } from './match-conditions.ts';
import { matchRule, excludedRuleWarnings } from './match-rules.ts';
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import { isParsableUrl } from '../../../apimachinery/webhook-url.ts';
import { isSet } from '../../../apimachinery/field-accessors.ts';
import { maxFieldErrors } from '../../../apimachinery/validation/field-error.ts';
import { validateDns1123Subdomain } from '../../../apimachinery/validation/names.ts';
import { previouslyInvalid, untouched } from '../../validation/ratcheting.ts';

// Validates a webhook's `clientConfig`, which has either an HTTPS URL or a Service reference.

const emptyUrl = { protocol: '', host: '', username: '', password: '', hash: '', search: '' };

const url: FieldValidator = (value, ctx) => {
  const rawUrl = stringOrEmpty(value);
  const formatHint = '; desired format: https://host[/path]';
  // Go parses a text without a colon as a relative URL.
  const isRelative = !rawUrl.includes(':');
  if (!isRelative && !isParsableUrl(rawUrl)) {
    ctx.required('', `url must be a valid URL: ${rawUrl}${formatHint}`);
    return;
  }
  const { protocol, host, username, password, hash, search } = isRelative
    ? emptyUrl
    : new URL(rawUrl);
  if (protocol !== 'https:')
    ctx.invalid('', protocol.slice(0, -1), `'https' is the only allowed URL scheme${formatHint}`);
  if (host === '') ctx.invalid('', host, `host must be specified${formatHint}`);
  if (username !== '' || password !== '')
    ctx.invalid('', username, 'user information is not permitted in the URL');
  if (hash !== '') ctx.invalid('', hash.slice(1), 'fragments are not permitted in the URL');
  if (search !== '')
    ctx.invalid('', search.slice(1), 'query parameters are not permitted in the URL');
};

const servicePath = stringFormat((path) => {
  if (path === '' || path === '/') return [];
  const segments = path.slice(1).replace(/\/$/, '').split('/', maxFieldErrors);
  return [
    ...(path.startsWith('/') ? [] : ["must start with a '/'"]),
    ...segments.flatMap((segment, index) =>
      segment === ''
        ? `segment[${index}] may not be empty`
        : validateDns1123Subdomain(segment).map((detail) => `segment[${index}]: ${detail}`),
    ),
  ];
});

const service = objectValidator({
  name: mustBeNonEmpty(),
  namespace: mustBeNonEmpty(),
  port: ifSet(between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive')),
  path: servicePath,
});

export const webhookClientConfig = stopAtFirstError(
  objectValidator((client, ctx) => {
    if (isSet(client, 'url') === isSet(client, 'service'))
      ctx.required('', 'exactly one of url or service is required');
  }),
  { url: ifSet(url), service },
);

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
  warnings: (object, _old, release) => (release.hasRule(37) ? excludedRuleWarnings(object) : []),
  allowUnconditionalUpdate: false,
  checksFinalizerNamesOn: [],
  ratchets: [
    untouched(/^(webhooks\[\d+\]\.matchConditions)\b/),
    previouslyInvalid(/^webhooks\[\d+\]\.(sideEffects|admissionReviewVersions)$/),
    previouslyInvalid(/^webhooks\[\d+\]\.name$/, /^Duplicate/),
  ],
});

export const mutatingWebhookConfiguration = webhookKind(true);
export const validatingWebhookConfiguration = webhookKind(false);
