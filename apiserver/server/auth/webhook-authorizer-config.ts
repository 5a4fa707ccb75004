// Builds the settings of an authorization webhook from flags or from an AuthorizationConfiguration.
import type { Expressed } from '../../auth/cel-expression.js';
import { compileCondition } from '../../auth/authorization/webhook/match-conditions.js';
import type { WebhookSettings } from '../../auth/authorization/webhook/settings.js';
import type { Config } from '../../flags/config.js';
import { child, children, optionalFlag, text } from '../../kinds/validation/field-accessors.js';
import { goDuration } from '../../apimachinery/duration.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { placeInKubeconfig } from '../../webhook-client/kubeconfig-endpoint.js';

const timeoutMsMax = 30_000;
const conditionsMax = 64;

export async function webhookOfFlags({
  configFile = '',
  ...others
}: Config['authorization']['webhook']): Promise<WebhookSettings> {
  const place = await placeInKubeconfig(configFile);
  const usual = { timeoutMs: timeoutMsMax, failsClosed: false, conditions: [] };
  return { ...usual, ...others, name: 'default', place };
}

/**
 * Parses the `webhook` field of an authorizer.
 * @throws Error that names the invalid field.
 */
export async function webhookOfFile(name: string, webhook: JsonObject): Promise<WebhookSettings> {
  const version = oneOf(webhook, 'subjectAccessReviewVersion', ['v1', 'v1beta1']);
  const policy = oneOf(webhook, 'failurePolicy', ['NoOpinion', 'Deny']);
  const timeoutMs = durationOf(webhook, 'timeout', '');
  if (timeoutMs > timeoutMsMax) throw new Error('timeout: must be > 0s and <= 30s');
  const conditions = conditionsOf(webhook);
  if (conditions.length > 0) oneOf(webhook, 'matchConditionSubjectAccessReviewVersion', ['v1']);
  const connection = child(webhook, 'connectionInfo') ?? {};
  oneOf(connection, 'type', ['KubeConfigFile']);
  const ttl = (field: string, usual: string, isKept: string): number =>
    optionalFlag(webhook, isKept) === false ? 0 : durationOf(webhook, field, usual);
  return {
    ...{ name, version, timeoutMs, conditions },
    place: await placeInKubeconfig(text(connection, 'kubeConfigFile')),
    allowedMs: ttl('authorizedTTL', '5m', 'cacheAuthorizedRequests'),
    refusedMs: ttl('unauthorizedTTL', '30s', 'cacheUnauthorizedRequests'),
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

function durationOf(webhook: JsonObject, field: string, usual: string): number {
  const ms = goDuration(text(webhook, field) || usual);
  if (ms === undefined || ms <= 0) throw new Error(`${field}: expected a duration such as 3s`);
  return ms;
}

function conditionsOf(webhook: JsonObject): readonly Expressed[] {
  const conditions = children(webhook, 'matchConditions');
  if (conditions.length > conditionsMax)
    throw new Error(`matchConditions: must have at most ${conditionsMax} items`);
  return conditions.map((condition, index) => {
    try {
      return compileCondition(text(condition, 'expression'));
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new Error(`matchConditions[${index}].expression: ${why}`, { cause: error });
    }
  });
}
