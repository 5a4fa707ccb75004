// Validates a CRD's `spec.conversion`: the None or Webhook strategy, and the webhook's
// configuration.
import {
  unsupported,
  forbiddenField,
  required,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { getObject, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import {
  reviewVersions,
  webhookClientConfig,
} from '../../kinds/admissionregistration/webhook-configuration/webhook-configuration.ts';
import { ValidationContext } from '../../kinds/validation/validation-context.ts';
import { mustBeNonEmpty } from '../../kinds/validation/validators.ts';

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
    if (client !== undefined)
      errors.push(
        forbiddenField(`${path}.webhookClientConfig`, message, {
          manifestField: `${path}.webhook.clientConfig`,
          reads: ['strategy'],
        }),
      );
    if (versions.length > 0)
      errors.push(
        forbiddenField(`${path}.conversionReviewVersions`, message, {
          manifestField: `${path}.webhook.conversionReviewVersions`,
          reads: ['strategy'],
        }),
      );
    return;
  }
  if (client === undefined)
    errors.push(
      required(`${path}.webhookClientConfig`, 'required when strategy is set to Webhook'),
    );
  else
    webhookClientConfig(
      client,
      new ValidationContext(undefined, `${path}.webhookClientConfig`, errors),
    );
  const ctx = new ValidationContext(undefined, path, errors);
  ctx.check('conversionReviewVersions', [...versions], mustBeNonEmpty(reviewVersions));
}
