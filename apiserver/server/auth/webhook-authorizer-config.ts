// Builds the settings of an authorization webhook from flags or from an AuthorizationConfiguration.
import { errorMessage } from '../../../runtime/error-message.js';
import type { AuthExpression } from '../../auth/cel-expression.js';
import { compileCondition } from '../../auth/authorization/webhook/match-conditions.js';
import type { WebhookSettings } from '../../auth/authorization/webhook/settings.js';
import type { Config } from '../../flags/config.js';
import {
  getObject,
  getObjects,
  getOptionalBool,
  getString,
} from '../../kinds/validation/field-accessors.js';
import { parseGoDuration } from '../../apimachinery/duration.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { endpointFromKubeconfig } from '../../webhook-client/kubeconfig-endpoint.js';

const maxTimeoutMs = 30_000;
const maxConditions = 64;

export async function webhookSettingsFromFlags({
  configFile = '',
  ...others
}: Config['authorization']['webhook']): Promise<WebhookSettings> {
  const place = await endpointFromKubeconfig(configFile);
  const defaults = { timeoutMs: maxTimeoutMs, failsClosed: false, conditions: [] };
  return { ...defaults, ...others, name: 'default', place };
}

/**
 * Parses the `webhook` field of an authorizer.
 * @throws Error that names the invalid field.
 */
export async function webhookSettingsFromFile(
  name: string,
  webhook: JsonObject,
): Promise<WebhookSettings> {
  const version = oneOf(webhook, 'subjectAccessReviewVersion', ['v1', 'v1beta1']);
  const policy = oneOf(webhook, 'failurePolicy', ['NoOpinion', 'Deny']);
  const timeoutMs = durationOf(webhook, 'timeout', '');
  if (timeoutMs > maxTimeoutMs) throw new Error('timeout: must be > 0s and <= 30s');
  const conditions = conditionsOf(webhook);
  if (conditions.length > 0) oneOf(webhook, 'matchConditionSubjectAccessReviewVersion', ['v1']);
  const connection = getObject(webhook, 'connectionInfo') ?? {};
  oneOf(connection, 'type', ['KubeConfigFile']);
  const ttl = (field: string, defaults: string, cacheField: string): number =>
    getOptionalBool(webhook, cacheField) === false ? 0 : durationOf(webhook, field, defaults);
  return {
    name,
    version,
    timeoutMs,
    conditions,
    place: await endpointFromKubeconfig(getString(connection, 'kubeConfigFile')),
    authorizedTtlMs: ttl('authorizedTTL', '5m', 'cacheAuthorizedRequests'),
    unauthorizedTtlMs: ttl('unauthorizedTTL', '30s', 'cacheUnauthorizedRequests'),
    failsClosed: policy === 'Deny',
  };
}

function oneOf<const Value extends string>(
  object: JsonObject,
  field: string,
  values: readonly Value[],
): Value {
  const found = values.find((value) => value === object[field]);
  if (found === undefined) throw new Error(`${field}: expected ${values.join(' or ')}`);
  return found;
}

function durationOf(webhook: JsonObject, field: string, defaults: string): number {
  const ms = parseGoDuration(getString(webhook, field) || defaults);
  if (ms === undefined || ms <= 0) throw new Error(`${field}: expected a duration such as 3s`);
  return ms;
}

function conditionsOf(webhook: JsonObject): readonly AuthExpression[] {
  const conditions = getObjects(webhook, 'matchConditions');
  if (conditions.length > maxConditions)
    throw new Error(`matchConditions: must have at most ${maxConditions} items`);
  return conditions.map((condition, index) => {
    try {
      return compileCondition(getString(condition, 'expression'));
    } catch (error) {
      throw new Error(`matchConditions[${index}].expression: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  });
}
