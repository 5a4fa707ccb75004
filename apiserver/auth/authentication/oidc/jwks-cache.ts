// Caches an issuer's signing keys (OpenID Connect Discovery 1.0, RFC 7517). Discovery is retried
// until it succeeds. The JWKS is refreshed periodically, and also when no cached key verifies a
// token. The second kind of refresh is rate-limited, because any client can forge such a token.
import type { JWTVerifyGetKey } from 'jose';
import { stringifyJson } from '../../../apimachinery/json/json.ts';
import { loadJose } from '../../../../runtime/process/jose.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.ts';
import { clientTlsOptions } from '../../../../runtime/net/tls-options.ts';
import { sleep, type Clock } from '../../../../runtime/time/clock.ts';
import { fetchJson } from './fetch-json.ts';
import type { IssuerConfig } from './issuer-config.ts';

const retryIntervalMs = 10_000;
/** The refresh interval. A key that the issuer has removed stays valid for up to this long. */
const refreshIntervalMs = 10 * 60_000;
/** The maximum number of keys to try for a token that does not identify a single key. */
const maxKeysTried = 16;

export interface JwksCacheDeps {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Returns the current contents of a CA file, which replace the issuer's own bundle. */
  readonly caBundle?: (() => string) | undefined;
  /** Called when discovery or a JWKS request fails. */
  readonly onError: (issuer: string, error: unknown) => void;
}

export class JwksCache {
  readonly #issuer: IssuerConfig;
  readonly #deps: JwksCacheDeps;
  #jwksUrl = '';
  #keys: JWTVerifyGetKey | undefined;
  #fetchedAtMs = -Infinity;
  #refreshing: Promise<boolean> | undefined;

  constructor(issuer: IssuerConfig, deps: JwksCacheDeps) {
    this.#issuer = issuer;
    this.#deps = deps;
  }

  get hasKeys(): boolean {
    return this.#keys !== undefined;
  }

  /** Retries discovery until keys are loaded or the signal aborts. */
  async initialize(): Promise<void> {
    const { clock, signal } = this.#deps;
    let lastMessage = '';
    while (!signal.aborted) {
      try {
        this.#jwksUrl = await this.#discover();
        if (await this.#refresh()) {
          void this.#refreshLoop();
          return;
        }
      } catch (error) {
        const message = String(error);
        if (message !== lastMessage) this.#reportError(error);
        lastMessage = message;
      }
      await sleep(clock, retryIntervalMs, signal);
    }
  }

  /**
   * Verifies the token's signature and returns its payload.
   * @throws Error if no key verifies it.
   */
  async verifySignature(token: string, algorithms: readonly string[]): Promise<Uint8Array> {
    if (this.#keys === undefined) throw new Error('oidc: authenticator not initialized');
    const verified = await verify(token, this.#keys, algorithms);
    if (verified !== undefined) return verified;
    // The issuer may have rotated its keys. Joining a refresh in progress is not rate-limited.
    const canRefresh = this.#refreshing !== undefined || this.#ageMs >= retryIntervalMs;
    const refreshedKeys = canRefresh && (await this.#refresh()) ? this.#keys : undefined;
    const payload = refreshedKeys && (await verify(token, refreshedKeys, algorithms));
    if (payload === undefined)
      throw new Error('failed to verify signature: failed to verify id token signature');
    return payload;
  }

  /**
   * Refreshes even while no tokens arrive. Otherwise, the first token after an idle period could be
   * verified with a revoked key.
   */
  async #refreshLoop(): Promise<void> {
    const { clock, signal } = this.#deps;
    for (;;) {
      await sleep(clock, refreshIntervalMs - this.#ageMs, signal);
      if (signal.aborted) return;
      // A token may have caused a refresh during the sleep.
      if (this.#ageMs >= refreshIntervalMs) await this.#refresh();
    }
  }

  get #ageMs(): number {
    return this.#deps.clock.monotonic() - this.#fetchedAtMs;
  }

  async #discover(): Promise<string> {
    const { url, discoveryUrl } = this.#issuer;
    const documentUrl =
      discoveryUrl || `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const { issuer, jwks_uri: keysUrl } = await this.#fetch(documentUrl);
    if (issuer !== url)
      throw new Error(
        `oidc: issuer did not match the issuer returned by provider, expected ${JSON.stringify(url)} got ${stringifyJson(issuer ?? '')}`,
      );
    if (typeof keysUrl !== 'string' || !URL.canParse(keysUrl))
      throw new Error('provider did not return JWKS URL');
    return keysUrl;
  }

  /**
   * Refreshes the keys. Concurrent callers share one request. On failure, it returns false and
   * keeps the cached keys.
   */
  #refresh(): Promise<boolean> {
    this.#refreshing ??= this.#fetchKeys().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #fetchKeys(): Promise<boolean> {
    this.#fetchedAtMs = this.#deps.clock.monotonic();
    try {
      const { keys } = await this.#fetch(this.#jwksUrl);
      this.#keys = await createKeySet(keys);
      return true;
    } catch (error) {
      this.#reportError(error);
      return false;
    }
  }

  /** Reports an error, unless the cache has been stopped. */
  #reportError(error: unknown): void {
    const { signal, onError } = this.#deps;
    if (!signal.aborted) onError(this.#issuer.url, error);
  }

  #fetch(url: string): Promise<JsonObject> {
    const ca = this.#deps.caBundle?.() ?? this.#issuer.caBundle;
    return fetchJson(url, clientTlsOptions({ ca }), this.#deps.signal);
  }
}

const publicKeyFields = ['kty', 'kid', 'n', 'e', 'crv', 'x', 'y'];

/**
 * Like kube-apiserver, it ignores a key's `alg` and `key_ops`, which issuers fill in loosely, and
 * treats an empty `kid` in a token as absent. Unlike kube-apiserver, it skips encryption keys.
 */
async function createKeySet(keys: Json | undefined): Promise<JWTVerifyGetKey> {
  if (!Array.isArray(keys)) throw new Error('JSON Web Key Set malformed');
  const { createLocalJWKSet } = await loadJose();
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
  const { compactVerify, errors } = await loadJose();
  const algorithms = [...allowed];
  try {
    return (await compactVerify(token, keys, { algorithms })).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) return undefined;
    // jose's error iterates over the keys that match the token's header.
    let tried = 0;
    for await (const key of error) {
      if (++tried > maxKeysTried) return undefined;
      const verified = await compactVerify(token, key, { algorithms }).catch(() => undefined);
      if (verified !== undefined) return verified.payload;
    }
    return undefined;
  }
}
