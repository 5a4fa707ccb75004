// Builds the JWT authenticators from --authentication-config or the --oidc-* flags. The file is
// polled for changes. A new version takes effect once it is valid and all its issuers respond.
import {
  Issuers,
  signingAlgorithms,
  type IssuersOptions,
} from '../../auth/authentication/oidc/jwt-authenticator.js';
import {
  configurationOfOptions,
  parseConfiguration,
} from '../../auth/authentication/oidc/configuration.js';
import {
  anonymousChanged,
  anonymousTwice,
  rulesOf,
  type AnonymousRules,
  type AuthenticationRules,
} from '../../auth/authentication/oidc/config-validation.js';
import type { TokenJudge, TokenVerdict } from '../../auth/authentication/bearer-token.js';
import { UsageError, type Config } from '../../flags/config.js';
import type { OidcConfig } from '../../flags/authentication-config.js';
import { linesOf } from '../../apimachinery/validation/field-error.js';
import { pause } from '../../../store/index.js';
import { followFiles, NotUsableYet } from '../file-watcher.js';
import { readNamedText } from '../flag-files.js';
import { Reloads } from './reload-metrics.js';
import type { SignInGround } from './authenticators.js';

/** The time that new issuers have to respond, and that old ones have to finish pending requests. */
const changingMs = 60_000;

export async function issuersOfOptions(
  config: Config,
  oidc: OidcConfig,
  ground: SignInGround,
): Promise<TokenJudge> {
  const { caFile, algorithms } = oidc;
  const authority = caFile === undefined ? '' : await readNamedText('oidc-ca-file', caFile);
  const { jwt } = usable('--oidc-issuer-url', () =>
    rulesOf(configurationOfOptions(oidc, authority), config.accountTokens.issuers),
  );
  const issuers = new Issuers(jwt, {
    ...optionsOf(config, ground),
    algorithms,
  });
  void issuers.find();
  return issuers;
}

/** @throws UsageError if the file is unreadable or invalid. */
export async function followFile(
  config: Config,
  path: string,
  ground: SignInGround,
): Promise<FollowedIssuers> {
  const text = await readNamedText('authentication-config', path);
  const followed = usable(
    `--authentication-config ${path}`,
    () => new FollowedIssuers(text, config, ground),
  );
  if (followed.anonymous !== undefined && config.signIn.isAnonymousChosen)
    throw new UsageError(`--authentication-config ${path}: ${linesOf([anonymousTwice])}`);
  void followed.follow(path);
  return followed;
}

function usable<T>(where: string, make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw new UsageError(`${where}: ${messageOf(error)}`);
  }
}

const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

const optionsOf = (
  { accountTokens }: Config,
  { clock, lifetime, log }: SignInGround,
): Omit<IssuersOptions, 'algorithms'> => ({
  clock,
  signal: lifetime.signal,
  tell: (issuer, error) => {
    log('issuer cannot be reached', { issuer, why: messageOf(error) });
  },
  audiences: accountTokens.audiences,
});

class FollowedIssuers implements TokenJudge {
  readonly anonymous: AnonymousRules | undefined;
  readonly reloads: Reloads;
  readonly #config: Config;
  readonly #ground: SignInGround;
  readonly #text: string;
  #issuers: Issuers;
  #end: AbortController;

  /** @throws Error if the configuration is invalid. */
  constructor(text: string, config: Config, ground: SignInGround) {
    this.#config = config;
    this.#ground = ground;
    this.#text = text;
    this.reloads = new Reloads('authentication', ground.clock);
    const rules = this.#rulesOf(text);
    this.anonymous = rules.anonymous;
    [this.#issuers, this.#end] = this.#open(rules);
    void this.#issuers.find();
  }

  authenticate(token: string, asked: readonly string[]): Promise<TokenVerdict | undefined> {
    return this.#issuers.authenticate(token, asked);
  }

  /** Reloads the file on every change until the server stops. */
  follow(path: string): Promise<void> {
    const { lifetime, ...ground } = this.#ground;
    const followed = {
      ...{ ...ground, signal: lifetime.signal, flag: 'authentication-config', paths: [path] },
      read: ([text = '']: readonly string[]) =>
        this.#next(text).catch((error: unknown) => {
          this.reloads.count('failure');
          throw error;
        }),
      changed: (next: [Issuers, AbortController]) => {
        const before = this.#end;
        ground.clock.after(changingMs, () => {
          before.abort();
        });
        [this.#issuers, this.#end] = next;
        this.reloads.count('success');
      },
    };
    return followFiles(followed, [this.#text]);
  }

  /** Resolves with the new issuers once their discovery has succeeded. */
  async #next(text: string): Promise<[Issuers, AbortController]> {
    const { clock, lifetime } = this.#ground;
    const rules = this.#rulesOf(text);
    if (JSON.stringify(rules.anonymous) !== JSON.stringify(this.anonymous))
      throw new Error(linesOf([anonymousChanged]));
    const [next, end] = this.#open(rules);
    await Promise.race([next.find(), pause(clock, changingMs, lifetime.signal)]);
    if (next.areFound) return [next, end];
    end.abort();
    throw new NotUsableYet('not all of its issuers are reachable');
  }

  #rulesOf(text: string): AuthenticationRules {
    return rulesOf(parseConfiguration(text), this.#config.accountTokens.issuers);
  }

  #open({ jwt }: AuthenticationRules): [Issuers, AbortController] {
    const end = new AbortController();
    const options = optionsOf(this.#config, this.#ground);
    const signal = AbortSignal.any([options.signal, end.signal]);
    return [new Issuers(jwt, { ...options, signal, algorithms: signingAlgorithms }), end];
  }
}
