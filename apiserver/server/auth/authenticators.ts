// Sets up OIDC, webhook and anonymous authentication. The OIDC and webhook code is loaded on
// demand.
import type { AnonymousRules } from '../../auth/authentication/oidc/config-validation.js';
import type { TokenJudge } from '../../auth/authentication/bearer-token.js';
import type { Config } from '../../flags/config.js';
import type { TokenWebhookConfig } from '../../flags/authentication-config.js';
import type { AnonymousMode } from '../../http/filters/authenticate.js';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import type { Clock, MetricFamily } from '../../../store/index.js';
import type { Log } from '../logger.js';
import { unusable } from '../flag-files.js';

export interface SignIn {
  /** The token authenticators, in the order in which they are tried. */
  readonly judges: readonly TokenJudge[];
  readonly anonymous: AnonymousMode;
  readonly metrics: () => readonly MetricFamily[];
}

export interface SignInGround {
  readonly clock: Clock;
  readonly lifetime: { readonly signal: AbortSignal };
  readonly log: Log;
}

/** @throws UsageError if a configuration file is unreadable or invalid. */
export async function openSignIn(config: Config, ground: SignInGround): Promise<SignIn> {
  const ofIssuers = await openIssuers(config, ground);
  const { webhook } = config.signIn;
  if (webhook === undefined) return ofIssuers;
  return {
    ...ofIssuers,
    judges: [...ofIssuers.judges, await openWebhook(config, webhook, ground)],
  };
}

async function openIssuers(config: Config, ground: SignInGround): Promise<SignIn> {
  const { file, oidc } = config.signIn;
  const { anonymous } = config;
  const withoutFile = { judges: [], anonymous, metrics: () => [] };
  if (file === undefined && oidc === undefined) return withoutFile;
  const { followFile, issuersOfOptions } = await import('./authentication-config-reloader.js');
  if (file === undefined)
    return {
      ...withoutFile,
      judges: oidc === undefined ? [] : [await issuersOfOptions(config, oidc, ground)],
    };
  const followed = await followFile(config, file, ground);
  return {
    judges: [followed],
    anonymous: modeOf(followed.anonymous) ?? anonymous,
    metrics: () => followed.reloads.families(),
  };
}

async function openWebhook(
  { accountTokens: { audiences } }: Config,
  { file, version, rememberedMs }: TokenWebhookConfig,
  { clock, lifetime: { signal } }: SignInGround,
): Promise<TokenJudge> {
  const [{ TokenWebhook }, { WebhookClient }, { placeInKubeconfig }] = await Promise.all([
    import('../../auth/authentication/token-webhook.js'),
    import('../../webhook-client/webhook-client.js'),
    import('../../webhook-client/kubeconfig-endpoint.js'),
  ]);
  const client = new WebhookClient(laterTurn);
  signal.addEventListener('abort', () => {
    client.close();
  });
  const place = await placeInKubeconfig(file).catch((error: unknown) => {
    throw unusable('authentication-token-webhook-config-file', file, error);
  });
  const headers = { 'User-Agent': 'kube-apiserver', ...place.headers };
  return new TokenWebhook({
    place: { ...place, headers },
    client,
    version,
    audiences,
    rememberedMs,
    clock,
    signal,
  });
}

function modeOf(rules: AnonymousRules | undefined): AnonymousMode | undefined {
  if (rules === undefined) return undefined;
  if (!rules.isEnabled) return 'none';
  return rules.paths.length === 0 ? 'all' : new Set(rules.paths);
}
