// Builds the settings of an authorization webhook from flags or from an AuthorizationConfiguration.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { AuthExpression } from '../../../apiserver/auth/cel-expression.ts';
import { compileCondition } from '../../../apiserver/auth/authorization/webhook/match-conditions.ts';
import type { WebhookSettings } from '../../../apiserver/auth/authorization/webhook/settings.ts';
import type { Config } from '../../flags/config.ts';
import {
  getObject,
  getObjects,
  getOptionalBool,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { parseGoDuration } from '../../../apiserver/apimachinery/duration.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import { endpointFromKubeconfig } from '../../../apiserver/webhook-client/kubeconfig-endpoint.ts';

const maxTimeoutMs = 30_000;
const maxConditions = 64;

export async function webhookSettingsFromFlags(
  { configFile = '', ...flagSettings }: Config['authorization']['webhook'],
  read: ReadText,
): Promise<WebhookSettings> {
  const endpoint = await endpointFromKubeconfig(configFile, read);
  const defaults = { timeoutMs: maxTimeoutMs, failsClosed: false, conditions: [] };
  return { ...defaults, ...flagSettings, name: 'default', endpoint };
}

/**
 * Parses the `webhook` field of an authorizer.
 * @throws Error that names the invalid field.
 */
export async function webhookSettingsFromFile(
  name: string,
  webhook: JsonObject,
  read: ReadText,
): Promise<WebhookSettings> {
  const version = requireOneOf(webhook, 'subjectAccessReviewVersion', ['v1', 'v1beta1']);
  const policy = requireOneOf(webhook, 'failurePolicy', ['NoOpinion', 'Deny']);
  const timeoutMs = durationOf(webhook, 'timeout', '');
  if (timeoutMs > maxTimeoutMs) throw new Error('timeout: must be > 0s and <= 30s');
  const conditions = conditionsOf(webhook);
  if (conditions.length > 0)
    requireOneOf(webhook, 'matchConditionSubjectAccessReviewVersion', ['v1']);
  const connection = getObject(webhook, 'connectionInfo') ?? {};
  requireOneOf(connection, 'type', ['KubeConfigFile']);
  const ttl = (field: string, defaultValue: string, cacheField: string): number =>
    getOptionalBool(webhook, cacheField) === false ? 0 : durationOf(webhook, field, defaultValue);
  return {
    name,
    version,
    timeoutMs,
    conditions,
    endpoint: await endpointFromKubeconfig(getString(connection, 'kubeConfigFile'), read),
    authorizedTtlMs: ttl('authorizedTTL', '5m', 'cacheAuthorizedRequests'),
    unauthorizedTtlMs: ttl('unauthorizedTTL', '30s', 'cacheUnauthorizedRequests'),
    failsClosed: policy === 'Deny',
  };
}

function requireOneOf<const Value extends string>(
  object: JsonObject,
  field: string,
  values: readonly Value[],
): Value {
  const found = values.find((value) => value === object[field]);
  if (found === undefined) throw new Error(`${field}: expected ${values.join(' or ')}`);
  return found;
}

function durationOf(webhook: JsonObject, field: string, defaultValue: string): number {
  const ms = parseGoDuration(getString(webhook, field) || defaultValue);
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
