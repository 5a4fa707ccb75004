// Parses and validates the AuthorizationConfiguration in --authorization-config.
import type { WebhookSettings } from '../../auth/authorization/webhook/settings.js';
import { authorizationTypes, type AuthorizationMode } from '../../flags/parser/value-parsers.js';
import { child, children, text } from '../../kinds/validation/field-accessors.js';
import {
  readConfigFile,
  struct,
  texts,
  versionsOfConfig,
  type ConfigKind,
} from '../../apimachinery/config-file.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isDns1123Subdomain } from '../../apimachinery/validation/names.js';
import { webhookOfFile } from './webhook-authorizer-config.js';

export interface AuthorizerChoice {
  readonly type: AuthorizationMode;
  /** The name used in metrics. */
  readonly name: string;
  /** Set only for the type Webhook. */
  readonly webhook?: WebhookSettings | undefined;
}

const webhook = struct('WebhookConfiguration', {
  ...texts('authorizedTTL', 'unauthorizedTTL', 'timeout', 'failurePolicy'),
  ...texts('subjectAccessReviewVersion', 'matchConditionSubjectAccessReviewVersion'),
  ...{ cacheAuthorizedRequests: 'bool', cacheUnauthorizedRequests: 'bool' },
  connectionInfo: struct('WebhookConnectionInfo', texts('type', 'kubeConfigFile')),
  matchConditions: { list: struct('WebhookMatchCondition', texts('expression')) },
});

const configuration: ConfigKind = {
  kinds: { AuthorizationConfiguration: versionsOfConfig('v1', 'v1beta1', 'v1alpha1') },
  shape: struct('AuthorizationConfiguration', {
    authorizers: { list: struct('AuthorizerConfiguration', { ...texts('type', 'name'), webhook }) },
  }),
};

/** @throws Error that names the invalid field. */
export async function authorizersIn(source: string): Promise<readonly AuthorizerChoice[]> {
  const file = readConfigFile(source, configuration);
  const choices: AuthorizerChoice[] = [];
  for (const [index, authorizer] of children(file, 'authorizers').entries()) {
    try {
      choices.push(await choiceOf(authorizer, choices));
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new Error(`authorizers[${index}]: ${why}`, { cause: error });
    }
  }
  if (choices.length === 0)
    throw new Error('authorizers: at least one authorization mode must be defined');
  return choices;
}

async function choiceOf(
  authorizer: JsonObject,
  before: readonly AuthorizerChoice[],
): Promise<AuthorizerChoice> {
  const type = authorizationTypes.find((each) => each === authorizer['type']);
  if (type === undefined) throw new Error(`type: expected one of ${authorizationTypes.join(', ')}`);
  if (type !== 'Webhook' && before.some((other) => other.type === type))
    throw new Error(`type: Duplicate value: ${JSON.stringify(type)}`);
  const name = text(authorizer, 'name');
  const [problem] = isDns1123Subdomain(name);
  if (problem !== undefined) throw new Error(`name: authorizer name is invalid: ${problem}`);
  if (before.some((other) => other.name === name))
    throw new Error(`name: Duplicate value: ${JSON.stringify(name)}`);
  const webhook = child(authorizer, 'webhook');
  if (type !== 'Webhook') {
    if (webhook !== undefined) throw new Error('webhook: may only be specified when type=Webhook');
    return { type, name };
  }
  if (webhook === undefined) throw new Error('webhook: required when type=Webhook');
  return { type, name, webhook: await webhookOfFile(name, webhook) };
}
