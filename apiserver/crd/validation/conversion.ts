// Validates a CRD's `spec.conversion`: the None or Webhook strategy, and the webhook's
// configuration.
import {
  unsupported,
  forbiddenField,
  invalid,
  required,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isParsableUrl } from '../../apimachinery/webhook-url.js';
import {
  getObject,
  isSet,
  getOptionalInt,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.js';
import { reviewVersions } from '../../kinds/admissionregistration/webhook-configuration/webhook-configuration.js';
import { ValidationContext } from '../../kinds/validation/validation-context.js';
import { mustBeNonEmpty } from '../../kinds/validation/validators.js';

const strategies = ['None', 'Webhook'];

export function validateCrdConversion(
  conversion: JsonObject | undefined,
  path: string,
  errors: FieldError[],
): void {
  if (conversion === undefined) return;
  const strategy = getString(conversion, 'strategy');
  const webhook = getObject(conversion, 'webhook');
  if (strategy === '') errors.push(required(`${path}.strategy`));
  else if (!strategies.includes(strategy))
    errors.push(unsupported(`${path}.strategy`, strategy, strategies));
  const versions = getStrings(webhook, 'conversionReviewVersions');
  const client = getObject(webhook, 'clientConfig');
  if (strategy !== 'Webhook') {
    const message = 'should not be set when strategy is not set to Webhook';
    if (client !== undefined) errors.push(forbiddenField(`${path}.webhookClientConfig`, message));
    if (versions.length > 0)
      errors.push(forbiddenField(`${path}.conversionReviewVersions`, message));
    return;
  }
  if (client === undefined)
    errors.push(
      required(`${path}.webhookClientConfig`, 'required when strategy is set to Webhook'),
    );
  else checkClient(client, `${path}.webhookClientConfig`, errors);
  const ctx = new ValidationContext(undefined, path, errors);
  ctx.check('conversionReviewVersions', [...versions], mustBeNonEmpty(reviewVersions));
}

function checkClient(client: JsonObject, path: string, errors: FieldError[]): void {
  const service = getObject(client, 'service');
  if (isSet(client, 'url') === (service !== undefined)) {
    errors.push(required(path, 'exactly one of url or service is required'));
    return;
  }
  if (service === undefined) checkUrl(getString(client, 'url'), `${path}.url`, errors);
  else checkService(service, `${path}.service`, errors);
}

function checkUrl(value: string, field: string, errors: FieldError[]): void {
  const formatHint = 'desired format: https://host[/path]';
  if (!isParsableUrl(value)) {
    errors.push(
      required(field, `url must be a valid URL: parse ${JSON.stringify(value)}; ${formatHint}`),
    );
    return;
  }
  const url = new URL(value);
  if (url.protocol !== 'https:') {
    const scheme = url.protocol.replace(/:$/, '');
    const message = `'https' is the only allowed URL scheme; ${formatHint}`;
    errors.push(invalid(field, scheme, message));
  }
  if (url.host === '') errors.push(invalid(field, '', `host must be specified; ${formatHint}`));
  const parts: readonly (readonly [string, string])[] = [
    [url.username, 'user information is not permitted in the URL'],
    [url.hash, 'fragments are not permitted in the URL'],
    [url.search, 'query parameters are not permitted in the URL'],
  ];
  for (const [part, message] of parts)
    if (part !== '') errors.push(invalid(field, part.replace(/^[#?]/, ''), message));
}

function checkService(service: JsonObject, path: string, errors: FieldError[]): void {
  if (getString(service, 'name') === '')
    errors.push(required(`${path}.name`, 'service name is required'));
  if (getString(service, 'namespace') === '')
    errors.push(required(`${path}.namespace`, 'service namespace is required'));
  const port = getOptionalInt(service, 'port') ?? 443;
  if (port < 1 || port > 65535)
    errors.push(
      invalid(`${path}.port`, port, 'port is not valid: must be between 1 and 65535, inclusive'),
    );
  const urlPath = getString(service, 'path');
  if (urlPath !== '' && !urlPath.startsWith('/'))
    errors.push(invalid(`${path}.path`, urlPath, "must start with a '/'"));
}
