// Caches an issuer's signing keys (OpenID Connect Discovery 1.0, RFC 7517). Discovery is retried
// until it succeeds. The JWKS is refreshed periodically, and also when no cached key verifies a
// token. The second kind of refresh is rate-limited, because any client can forge such a token.
import { Agent } from 'node:https';
import { compactVerify, createLocalJWKSet, errors, type JWTVerifyGetKey } from 'jose';
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.js';
import { clientTlsOptions, pause, type Clock } from '../../../../store/index.js';
import { fetchJson } from './fetch-json.js';
import type { IssuerRules } from './issuer-config.js';

const againMs = 10_000;
/** The refresh interval. A key that the issuer has removed stays valid for up to this long. */
const freshMs = 10 * 60_000;
/** The maximum number of keys to try for a token that does not identify a single key. */
const triedMax = 16;

export interface Surroundings {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called when discovery or a JWKS request fails. */
  readonly tell: (issuer: string, error: unknown) => void;
}

export class IssuerKeys {
  readonly #issuer: IssuerRules;
  readonly #surroundings: Surroundings;
  readonly #agent: Agent;
  #url = '';
  #keys: JWTVerifyGetKey | undefined;
  #askedAtMs = -Infinity;
  #asking: Promise<boolean> | undefined;

  constructor(issuer: IssuerRules, surroundings: Surroundings) {
    this.#issuer = issuer;
    this.#surroundings = surroundings;
    this.#agent = new Agent(clientTlsOptions({ ca: issuer.authority }));
    surroundings.signal.addEventListener('abort', () => {
      this.#agent.destroy();
    });
  }

  get areKnown(): boolean {
    return this.#keys !== undefined;
  }

  /** Retries discovery until keys are loaded or the signal aborts. */
  async find(): Promise<void> {
    const { clock, signal } = this.#surroundings;
    let told = '';
    while (!signal.aborted) {
      try {
        this.#url = await this.#discover();
        if (await this.#ask()) {
          void this.#keepFresh();
          return;
        }
      } catch (error) {
        const why = String(error);
        if (why !== told) this.#tell(error);
        told = why;
      }
      await pause(clock, againMs, signal);
    }
  }

  /**
   * Verifies the token's signature and returns its payload.
   * @throws Error if no key verifies it.
   */
  async payloadOf(token: string, algorithms: readonly string[]): Promise<Uint8Array> {
    if (this.#keys === undefined) throw new Error('oidc: authenticator not initialized');
    const verified = await verify(token, this.#keys, algorithms);
    if (verified !== undefined) return verified;
    const isAsked = this.#asking !== undefined || this.#age >= againMs;
    const again = isAsked && (await this.#ask()) ? this.#keys : undefined;
    const found = again && (await verify(token, again, algorithms));
    if (found === undefined)
      throw new Error('failed to verify signature: failed to verify id token signature');
    return found;
  }

  /**
   * Refreshes even while no tokens arrive. Otherwise, the first token after an idle period could be
   * verified with a revoked key.
   */
  async #keepFresh(): Promise<void> {
    const { clock, signal } = this.#surroundings;
    for (;;) {
      await pause(clock, freshMs - this.#age, signal);
      if (signal.aborted) return;
      if (this.#age >= freshMs) await this.#ask();
    }
  }

  get #age(): number {
    return this.#surroundings.clock.monotonic() - this.#askedAtMs;
  }

  async #discover(): Promise<string> {
    const { url, discoveryUrl } = this.#issuer;
    const place = discoveryUrl || `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const { issuer, jwks_uri: keysUrl } = await this.#fetch(place);
    if (issuer !== url)
      throw new Error(
        `oidc: issuer did not match the issuer returned by provider, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer)}`,
      );
    if (typeof keysUrl !== 'string' || !URL.canParse(keysUrl))
      throw new Error('provider did not return JWKS URL');
    return keysUrl;
  }

  /**
   * Refreshes the keys. Concurrent callers share one request. On failure, it returns false and
   * keeps the cached keys.
   */
  #ask(): Promise<boolean> {
    this.#asking ??= this.#learn().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #learn(): Promise<boolean> {
    this.#askedAtMs = this.#surroundings.clock.monotonic();
    try {
      const { keys } = await this.#fetch(this.#url);
      this.#keys = createKeySet(keys);
      return true;
    } catch (error) {
      this.#tell(error);
      return false;
    }
  }

  /** Reports an error, unless the cache has been stopped. */
  #tell(error: unknown): void {
    const { signal, tell } = this.#surroundings;
    if (!signal.aborted) tell(this.#issuer.url, error);
  }

  #fetch(url: string): Promise<JsonObject> {
    return fetchJson(url, this.#agent, this.#surroundings.signal);
  }
}

const publicKeyFields = ['kty', 'kid', 'n', 'e', 'crv', 'x', 'y'];

/**
 * Like kube-apiserver, it ignores a key's `alg` and `key_ops`, which issuers fill in loosely, and
 * treats an empty `kid` in a token as absent. Unlike kube-apiserver, it skips encryption keys.
 */
function createKeySet(keys: Json | undefined): JWTVerifyGetKey {
  if (!Array.isArray(keys)) throw new Error('JSON Web Key Set malformed');
  const keySet = createLocalJWKSet({
    keys: keys
      .filter(isJsonObject)
      .filter((key) => key['use'] !== 'enc')
      .map((key) =>
        Object.fromEntries(
          Object.entries(key).filter(
            ([name, value]) => publicKeyFields.includes(name) && typeof value === 'string',
          ),
        ),
      ),
  });
  return ({ alg, kid }, token) => keySet({ alg, ...(kid ? { kid } : {}) }, token);
}

/** Returns the payload, or undefined if none of the keys signed the token. */
async function verify(
  token: string,
  keys: JWTVerifyGetKey,
  allowed: readonly string[],
): Promise<Uint8Array | undefined> {
  const algorithms = [...allowed];
  try {
    return (await compactVerify(token, keys, { algorithms })).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) return undefined;
    let tried = 0;
    for await (const key of error) {
      if (++tried > triedMax) return undefined;
      const verified = await compactVerify(token, key, { algorithms }).catch(() => undefined);
      if (verified !== undefined) return verified.payload;
    }
    return undefined;
  }
}
