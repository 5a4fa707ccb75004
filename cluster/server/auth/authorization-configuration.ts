// Parses and validates the AuthorizationConfiguration in --authorization-config.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { WebhookSettings } from '../../../apiserver/auth/authorization/webhook/settings.ts';
import { authorizationTypes, type AuthorizationMode } from '../../flags/parser/value-parsers.ts';
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  readConfigFile,
  struct,
  stringFields,
  configApiVersions,
  type ConfigKind,
} from '../../../apiserver/apimachinery/config-file.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import { validateDns1123Subdomain } from '../../../apiserver/apimachinery/validation/names.ts';
import { webhookSettingsFromFile } from './webhook-authorizer-config.ts';

export interface AuthorizerSpec {
  readonly type: AuthorizationMode;
  /** The name used in metrics. */
  readonly name: string;
  /** Set only for the type Webhook. */
  readonly webhook?: WebhookSettings | undefined;
}

const webhookShape = struct('WebhookConfiguration', {
  ...stringFields('authorizedTTL', 'unauthorizedTTL', 'timeout', 'failurePolicy'),
  ...stringFields('subjectAccessReviewVersion', 'matchConditionSubjectAccessReviewVersion'),
  cacheAuthorizedRequests: 'bool',
  cacheUnauthorizedRequests: 'bool',
  connectionInfo: struct('WebhookConnectionInfo', stringFields('type', 'kubeConfigFile')),
  matchConditions: { list: struct('WebhookMatchCondition', stringFields('expression')) },
});

const configuration: ConfigKind = {
  kinds: { AuthorizationConfiguration: configApiVersions('v1', 'v1beta1', 'v1alpha1') },
  shape: struct('AuthorizationConfiguration', {
    authorizers: {
      list: struct('AuthorizerConfiguration', {
        ...stringFields('type', 'name'),
        webhook: webhookShape,
      }),
    },
  }),
};

/** @throws Error that names the invalid field. */
export async function parseAuthorizationConfiguration(
  source: string,
  read: ReadText,
): Promise<readonly AuthorizerSpec[]> {
  const file = readConfigFile(source, configuration);
  const specs: AuthorizerSpec[] = [];
  for (const [index, authorizer] of getObjects(file, 'authorizers').entries()) {
    try {
      specs.push(await parseAuthorizer(authorizer, specs, read));
    } catch (error) {
      throw new Error(`authorizers[${index}]: ${errorMessage(error)}`, { cause: error });
    }
  }
  if (specs.length === 0)
    throw new Error('authorizers: at least one authorization mode must be defined');
  return specs;
}

async function parseAuthorizer(
  authorizer: JsonObject,
  earlierSpecs: readonly AuthorizerSpec[],
  read: ReadText,
): Promise<AuthorizerSpec> {
  const type = authorizationTypes.find((known) => known === authorizer['type']);
  if (type === undefined) throw new Error(`type: expected one of ${authorizationTypes.join(', ')}`);
  if (type !== 'Webhook' && earlierSpecs.some((other) => other.type === type))
    throw new Error(`type: Duplicate value: ${JSON.stringify(type)}`);
  const name = getString(authorizer, 'name');
  const [problem] = validateDns1123Subdomain(name);
  if (problem !== undefined) throw new Error(`name: authorizer name is invalid: ${problem}`);
  if (earlierSpecs.some((other) => other.name === name))
    throw new Error(`name: Duplicate value: ${JSON.stringify(name)}`);
  const webhook = getObject(authorizer, 'webhook');
  if (type !== 'Webhook') {
    if (webhook !== undefined) throw new Error('webhook: may only be specified when type=Webhook');
    return { type, name };
  }
  if (webhook === undefined) throw new Error('webhook: required when type=Webhook');
  return { type, name, webhook: await webhookSettingsFromFile(name, webhook, read) };
}
