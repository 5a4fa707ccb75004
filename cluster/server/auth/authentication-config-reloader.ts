// Builds the JWT authenticators from --authentication-config or the --oidc-* flags. The file is
// polled for changes. A new version takes effect once it is valid and all its issuers respond.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import {
  JwtAuthenticator,
  signingAlgorithms,
  type JwtAuthenticatorOptions,
} from '../../../apiserver/auth/authentication/oidc/jwt-authenticator.ts';
import {
  configurationFromOidcFlags,
  parseAuthenticationConfiguration,
} from '../../../apiserver/auth/authentication/oidc/configuration.ts';
import {
  anonymousChangedError,
  anonymousFlagConflictError,
  compileAuthenticationConfiguration,
  type AnonymousRules,
  type AuthenticationRules,
} from '../../../apiserver/auth/authentication/oidc/config-validation.ts';
import type {
  AudienceAwareAuthenticator,
  TokenAuthResult,
} from '../../../apiserver/auth/authentication/bearer-token.ts';
import { UsageError, type Config } from '../../flags/config.ts';
import type { OidcConfig } from '../../flags/authentication-config.ts';
import { formatFieldErrors } from '../../../apiserver/apimachinery/validation/field-error.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import {
  loadAndWatch,
  watchFiles,
  RetryableReloadError,
  type ReloadDeps,
} from '../file-watcher.ts';
import { checkCertificate } from '../certs/credential-files.ts';
import { readFlagFile, readFlagFileText } from '../flag-files.ts';
import { ReloadMetrics } from './reload-metrics.ts';
import { withUsageError } from '../../../runtime/options/flag-parser.ts';

export interface AuthenticatorsDeps extends Omit<ReloadDeps, 'signal'> {
  readonly lifetime: { readonly signal: AbortSignal };
}

/** The time that new issuers have to respond, and that old ones have to finish pending requests. */
const switchoverTimeoutMs = 60_000;

export async function createOidcAuthenticator(
  config: Config,
  oidc: OidcConfig,
  deps: AuthenticatorsDeps,
): Promise<AudienceAwareAuthenticator> {
  const { caFile, algorithms } = oidc;
  const caBundle = caFile === undefined ? undefined : await watchOidcCa(caFile, deps);
  const { jwt } = withUsageError('--oidc-issuer-url', () =>
    compileAuthenticationConfiguration(
      configurationFromOidcFlags(oidc, caBundle?.() ?? ''),
      config.accountTokens.issuers,
    ),
  );
  const issuers = new JwtAuthenticator(jwt, {
    ...optionsOf(config, deps),
    algorithms,
    caBundle,
  });
  void issuers.initialize();
  return issuers;
}

async function watchOidcCa(path: string, deps: AuthenticatorsDeps): Promise<() => string> {
  const flag = 'oidc-ca-file';
  const latest = await loadAndWatch(
    { flag, load: (read) => readFlagFile(flag, path, checkCertificate, read) },
    { ...deps, signal: deps.lifetime.signal },
  );
  deps.certificateSources?.push(() => ({ oidc: { ca: latest() } }));
  return latest;
}

/** @throws UsageError if the file is unreadable or invalid. */
export async function watchAuthenticationConfig(
  config: Config,
  path: string,
  deps: AuthenticatorsDeps,
): Promise<ReloadingJwtAuthenticator> {
  const text = await readFlagFileText('authentication-config', path);
  const authenticator = withUsageError(
    `--authentication-config ${path}`,
    () => new ReloadingJwtAuthenticator(text, config, deps),
  );
  if (authenticator.anonymous !== undefined && config.authentication.isAnonymousFlagSet)
    throw new UsageError(
      `--authentication-config ${path}: ${formatFieldErrors([anonymousFlagConflictError])}`,
    );
  void authenticator.watch(path);
  return authenticator;
}

const optionsOf = (
  { accountTokens }: Config,
  { clock, lifetime, log }: AuthenticatorsDeps,
): Omit<JwtAuthenticatorOptions, 'algorithms'> => ({
  clock,
  signal: lifetime.signal,
  onError: (issuer, error) => {
    log('issuer cannot be reached', { issuer, why: errorMessage(error) });
  },
  audiences: accountTokens.audiences,
});

class ReloadingJwtAuthenticator implements AudienceAwareAuthenticator {
  readonly anonymous: AnonymousRules | undefined;
  readonly reloads: ReloadMetrics;
  readonly #config: Config;
  readonly #deps: AuthenticatorsDeps;
  readonly #initialText: string;
  #issuers: JwtAuthenticator;
  #abortController: AbortController;

  /** @throws Error if the configuration is invalid. */
  constructor(text: string, config: Config, deps: AuthenticatorsDeps) {
    this.#config = config;
    this.#deps = deps;
    this.#initialText = text;
    this.reloads = new ReloadMetrics('authentication', deps.clock);
    const rules = this.#compileRules(text);
    this.anonymous = rules.anonymous;
    [this.#issuers, this.#abortController] = this.#createIssuers(rules);
    void this.#issuers.initialize();
  }

  authenticate(token: string, audiences: readonly string[]): Promise<TokenAuthResult | undefined> {
    return this.#issuers.authenticate(token, audiences);
  }

  /** Reloads the file on every change until the server stops. */
  watch(path: string): Promise<void> {
    const { lifetime, ...deps } = this.#deps;
    const watchOptions = {
      ...deps,
      signal: lifetime.signal,
      flag: 'authentication-config',
      paths: [path],
      read: ([text = '']: readonly string[]) =>
        this.#prepareIssuers(text).catch((error: unknown) => {
          this.reloads.count('failure');
          throw error;
        }),
      onChange: (next: [JwtAuthenticator, AbortController]) => {
        const previous = this.#abortController;
        deps.clock.after(switchoverTimeoutMs, () => {
          previous.abort();
        });
        [this.#issuers, this.#abortController] = next;
        this.reloads.count('success');
      },
    };
    return watchFiles(watchOptions, [this.#initialText]);
  }

  /** Resolves with the new issuers once their discovery has succeeded. */
  async #prepareIssuers(text: string): Promise<[JwtAuthenticator, AbortController]> {
    const { clock, lifetime } = this.#deps;
    const rules = this.#compileRules(text);
    if (JSON.stringify(rules.anonymous) !== JSON.stringify(this.anonymous))
      throw new Error(formatFieldErrors([anonymousChangedError]));
    const [next, abortController] = this.#createIssuers(rules);
    await Promise.race([next.initialize(), sleep(clock, switchoverTimeoutMs, lifetime.signal)]);
    if (next.isInitialized) return [next, abortController];
    abortController.abort();
    throw new RetryableReloadError('not all of its issuers are reachable');
  }

  #compileRules(text: string): AuthenticationRules {
    return compileAuthenticationConfiguration(
      parseAuthenticationConfiguration(text),
      this.#config.accountTokens.issuers,
    );
  }

  #createIssuers({ jwt }: AuthenticationRules): [JwtAuthenticator, AbortController] {
    const abortController = new AbortController();
    const options = optionsOf(this.#config, this.#deps);
    const signal = AbortSignal.any([options.signal, abortController.signal]);
    return [
      new JwtAuthenticator(jwt, { ...options, signal, algorithms: signingAlgorithms }),
      abortController,
    ];
  }
}
