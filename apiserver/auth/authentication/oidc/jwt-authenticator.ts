// Authenticates JWTs from external OIDC issuers. The unverified `iss` claim selects the issuer,
// whose keys must then verify the signature.
import { setMaxListeners } from 'node:events';
import { loadJose } from '../../../../runtime/process/jose.ts';
import { decodeUtf8 } from '../../../../runtime/text/utf8.ts';
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import { parseJson } from '../../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../../apimachinery/user-info.ts';
import { yieldIfOverBudget } from '../../../../runtime/scheduler/yield.ts';
import { TtlCache } from '../../../../runtime/collections/ttl-cache.ts';
import { goList } from '../../authorization/rbac/escalation-check.ts';
import type { AudienceAwareAuthenticator, TokenAuthResult } from '../bearer-token.ts';
import { JwksCache, type JwksCacheDeps } from './jwks-cache.ts';
import type { JwtRules } from './config-validation.ts';
import { checkClaims, getIssuerClaim } from './standard-claims.ts';
import { claimsToUser } from './claims-to-user.ts';

/** The supported algorithms. `none` and the HMAC algorithms are deliberately excluded. */
export const signingAlgorithms = ['ES', 'PS', 'RS'].flatMap((family) =>
  ['256', '384', '512'].map((bits) => family + bits),
);

const maxTokenLength = 64 * 1024;
const cacheTtlMs = 10_000;

interface Issuer {
  readonly rules: JwtRules;
  readonly keys: JwksCache;
}

export interface JwtAuthenticatorOptions extends JwksCacheDeps {
  readonly algorithms: readonly string[];
  /**
   * The API server's audiences. An OIDC token is checked against its issuer's audiences, and then
   * counts as valid for these.
   */
  readonly audiences: readonly string[];
}

export class JwtAuthenticator implements AudienceAwareAuthenticator {
  readonly #issuers: ReadonlyMap<string, Issuer>;
  readonly #options: JwtAuthenticatorOptions;
  readonly #cache: TtlCache<UserInfo>;

  constructor(rules: readonly JwtRules[], options: JwtAuthenticatorOptions) {
    this.#options = options;
    this.#cache = new TtlCache(options.clock);
    // Every issuer adds an abort listener.
    setMaxListeners(0, options.signal);
    this.#issuers = new Map(
      rules.map((issuerRules) => [
        issuerRules.issuer.url,
        { rules: issuerRules, keys: new JwksCache(issuerRules.issuer, options) },
      ]),
    );
  }

  /**
   * Resolves when all issuers have their keys or the signal aborts. An issuer's tokens are rejected
   * until its keys are loaded.
   */
  async initialize(): Promise<void> {
    await Promise.all([...this.#issuers.values()].map(({ keys }) => keys.initialize()));
  }

  get isInitialized(): boolean {
    return [...this.#issuers.values()].every(({ keys }) => keys.hasKeys);
  }

  async authenticate(
    token: string,
    requestedAudiences: readonly string[],
  ): Promise<TokenAuthResult | undefined> {
    const audiences = requestedAudiences.filter((audience) =>
      this.#options.audiences.includes(audience),
    );
    if (audiences.length === 0 || token.length > maxTokenLength) return undefined;
    const cached = this.#cache.get(token);
    if (cached !== undefined) return { type: 'user', user: cached, audiences };
    await yieldIfOverBudget(token.length);
    const issuer = this.#issuers.get(unverifiedIssuer(token));
    if (issuer === undefined) return undefined;
    try {
      const user = await this.#authenticateWithIssuer(token, issuer);
      return { type: 'user', user, audiences };
    } catch (error) {
      return { type: 'refused', message: errorMessage(error) };
    }
  }

  async #authenticateWithIssuer(token: string, { rules, keys }: Issuer): Promise<UserInfo> {
    const { clock, algorithms } = this.#options;
    const { claims, expiresAtMs } = await this.#verifyAndDecode(token, keys, algorithms)
      .then((decoded) => ({
        claims: decoded,
        expiresAtMs: checkClaims(decoded, rules.issuer, clock.now()),
      }))
      .catch((error: unknown) => {
        const message = errorMessage(error);
        throw new Error(keys.hasKeys ? `oidc: verify token: ${message}` : message, {
          cause: error,
        });
      });
    const user = await claimsToUser(claims, rules);
    this.#cache.add(token, user, Math.min(cacheTtlMs, expiresAtMs - clock.now()));
    return user;
  }

  async #verifyAndDecode(
    token: string,
    keys: JwksCache,
    algorithms: readonly string[],
  ): Promise<JsonObject> {
    const { alg = '' } = await decodeHeader(token);
    if (!algorithms.includes(alg))
      throw new Error(
        `oidc: id token signed with unsupported algorithm, expected ${goList(algorithms)} got ${JSON.stringify(alg)}`,
      );
    const claims = parseJson(decodeUtf8(await keys.verifySignature(token, algorithms)));
    if (!isJsonObject(claims)) throw new Error('oidc: failed to unmarshal claims');
    return claims;
  }
}

async function decodeHeader(token: string): Promise<{ readonly alg?: string | undefined }> {
  const { decodeProtectedHeader } = await loadJose();
  try {
    return decodeProtectedHeader(token);
  } catch (error) {
    throw new Error('oidc: malformed jwt', { cause: error });
  }
}

/** Returns the unverified `iss` claim, or an empty string if the token is not a JWT. */
function unverifiedIssuer(token: string): string {
  const parts = token.split('.', 4);
  if (parts.length !== 3) return '';
  try {
    return getIssuerClaim(parseJson(Buffer.from(parts[1] ?? '', 'base64url').toString()));
  } catch {
    return '';
  }
}
