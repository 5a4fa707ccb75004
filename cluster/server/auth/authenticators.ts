// Sets up OIDC, webhook and anonymous authentication. The OIDC and webhook code is loaded on
// demand.
import type { AnonymousRules } from '../../../apiserver/auth/authentication/oidc/config-validation.ts';
import type { AudienceAwareAuthenticator } from '../../../apiserver/auth/authentication/bearer-token.ts';
import type { Config } from '../../flags/config.ts';
import type { TokenWebhookConfig } from '../../flags/authentication-config.ts';
import type { AnonymousMode } from '../../../apiserver/http/filters/authenticate.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import type { MetricFamily } from '../../../runtime/metrics/metrics.ts';
import { flagFileError } from '../flag-files.ts';
import type { AuthenticatorsDeps } from './authentication-config-reloader.ts';

export interface Authenticators {
  /** The token authenticators, in the order in which they are tried. */
  readonly tokenAuthenticators: readonly AudienceAwareAuthenticator[];
  readonly anonymous: AnonymousMode;
  readonly metrics: () => readonly MetricFamily[];
}

/** @throws UsageError if a configuration file is unreadable or invalid. */
export async function createAuthenticators(
  config: Config,
  deps: AuthenticatorsDeps,
): Promise<Authenticators> {
  const jwt = await createJwtAuthenticators(config, deps);
  const { webhook } = config.authentication;
  if (webhook === undefined) return jwt;
  const reviewer = await openWebhook(config, webhook, deps);
  return { ...jwt, tokenAuthenticators: [...jwt.tokenAuthenticators, reviewer] };
}

async function createJwtAuthenticators(
  config: Config,
  deps: AuthenticatorsDeps,
): Promise<Authenticators> {
  const { file, oidc } = config.authentication;
  const { anonymous } = config;
  const withoutFile = { tokenAuthenticators: [], anonymous, metrics: () => [] };
  if (file === undefined && oidc === undefined) return withoutFile;
  const { watchAuthenticationConfig, createOidcAuthenticator } =
    await import('./authentication-config-reloader.ts');
  if (file === undefined)
    return {
      ...withoutFile,
      tokenAuthenticators:
        oidc === undefined ? [] : [await createOidcAuthenticator(config, oidc, deps)],
    };
  const reloading = await watchAuthenticationConfig(config, file, deps);
  return {
    tokenAuthenticators: [reloading],
    anonymous: anonymousModeOf(reloading.anonymous) ?? anonymous,
    metrics: () => reloading.reloads.families(),
  };
}

async function openWebhook(
  { accountTokens: { audiences } }: Config,
  { file, version, cacheTtlMs }: TokenWebhookConfig,
  deps: AuthenticatorsDeps,
): Promise<AudienceAwareAuthenticator> {
  const { clock } = deps;
  const { signal } = deps.lifetime;
  const [{ WebhookTokenAuthenticator }, { WebhookClient }, { watchWebhookEndpoint }] =
    await Promise.all([
      import('../../../apiserver/auth/authentication/token-webhook.ts'),
      import('../../../apiserver/webhook-client/webhook-client.ts'),
      import('../certs/webhook-endpoint.ts'),
    ]);
  const client = new WebhookClient(yieldToEventLoop);
  signal.addEventListener('abort', () => {
    client.close();
  });
  const flag = 'authentication-token-webhook-config-file';
  const kubeconfig = { flag, path: file, name: 'authentication-webhook' };
  const latest = await watchWebhookEndpoint(kubeconfig, { ...deps, signal }).catch(
    (error: unknown) => {
      throw flagFileError(flag, file, error);
    },
  );
  return new WebhookTokenAuthenticator({
    endpoint: () => ({
      ...latest(),
      headers: { 'User-Agent': 'kube-apiserver', ...latest().headers },
    }),
    client,
    version,
    audiences,
    cacheTtlMs,
    clock,
    signal,
    onError: (why) => {
      deps.log('token webhook failed', { why });
    },
  });
}

function anonymousModeOf(rules: AnonymousRules | undefined): AnonymousMode | undefined {
  if (rules === undefined) return undefined;
  if (!rules.isEnabled) return 'none';
  return rules.paths.length === 0 ? 'all' : new Set(rules.paths);
}
