// Authenticates JWTs from external OIDC issuers. The unverified `iss` claim selects the issuer,
// whose keys must then verify the signature.
import { setMaxListeners } from 'node:events';
import { decodeProtectedHeader } from 'jose';
import { parseJson } from '../../../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../../apimachinery/kube-object.js';
import type { UserInfo } from '../../../apimachinery/user-info.js';
import { shareTurn } from '../../../../runtime/scheduler/yield.js';
import { Remembered } from '../../../../runtime/ttl-cache.js';
import { goList } from '../../authorization/rbac/escalation-check.js';
import type { TokenJudge, TokenVerdict } from '../bearer-token.js';
import { IssuerKeys, type Surroundings } from './jwks-cache.js';
import type { JwtRules } from './config-validation.js';
import { checkClaims, issuerIn } from './standard-claims.js';
import { userOfClaims } from './claims-to-user.js';

/** The supported algorithms. `none` and the HMAC algorithms are deliberately excluded. */
export const signingAlgorithms = ['ES', 'PS', 'RS'].flatMap((family) =>
  ['256', '384', '512'].map((bits) => family + bits),
);

const tokenLengthMax = 64 * 1024;
const rememberedMs = 10_000;

interface Issuer {
  readonly rules: JwtRules;
  readonly keys: IssuerKeys;
}

export interface IssuersOptions extends Surroundings {
  readonly algorithms: readonly string[];
  /**
   * The API server's audiences. An OIDC token is checked against its issuer's audiences, and then
   * counts as valid for these.
   */
  readonly audiences: readonly string[];
}

export class Issuers implements TokenJudge {
  readonly #issuers: ReadonlyMap<string, Issuer>;
  readonly #options: IssuersOptions;
  readonly #known: Remembered<UserInfo>;

  constructor(rules: readonly JwtRules[], options: IssuersOptions) {
    this.#options = options;
    this.#known = new Remembered(options.clock);
    // Every issuer adds an abort listener.
    setMaxListeners(0, options.signal);
    this.#issuers = new Map(
      rules.map((each) => [
        each.issuer.url,
        { rules: each, keys: new IssuerKeys(each.issuer, options) },
      ]),
    );
  }

  /**
   * Resolves when all issuers have their keys or the signal aborts. An issuer's tokens are rejected
   * until its keys are loaded.
   */
  async find(): Promise<void> {
    await Promise.all([...this.#issuers.values()].map(({ keys }) => keys.find()));
  }

  get areFound(): boolean {
    return [...this.#issuers.values()].every(({ keys }) => keys.areKnown);
  }

  async authenticate(token: string, asked: readonly string[]): Promise<TokenVerdict | undefined> {
    const audiences = asked.filter((one) => this.#options.audiences.includes(one));
    if (audiences.length === 0 || token.length > tokenLengthMax) return undefined;
    const known = this.#known.get(token);
    if (known !== undefined) return { type: 'user', user: known, audiences };
    await shareTurn(token.length);
    const issuer = this.#issuers.get(issuerOf(token));
    if (issuer === undefined) return undefined;
    try {
      const user = await this.#userOf(token, issuer);
      return { type: 'user', user, audiences };
    } catch (error) {
      return { type: 'refused', why: error instanceof Error ? error.message : String(error) };
    }
  }

  async #userOf(token: string, { rules, keys }: Issuer): Promise<UserInfo> {
    const { clock, algorithms } = this.#options;
    const { claims, expiresAtMs } = await this.#claimsOf(token, keys, algorithms)
      .then((found) => ({
        claims: found,
        expiresAtMs: checkClaims(found, rules.issuer, clock.now()),
      }))
      .catch((error: unknown) => {
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(keys.areKnown ? `oidc: verify token: ${why}` : why, { cause: error });
      });
    const user = await userOfClaims(claims, rules);
    this.#known.add(token, user, Math.min(rememberedMs, expiresAtMs - clock.now()));
    return user;
  }

  async #claimsOf(
    token: string,
    keys: IssuerKeys,
    algorithms: readonly string[],
  ): Promise<JsonObject> {
    const { alg = '' } = headerOf(token);
    if (!algorithms.includes(alg))
      throw new Error(
        `oidc: id token signed with unsupported algorithm, expected ${goList(algorithms)} got ${JSON.stringify(alg)}`,
      );
    const claims = parseJson(new TextDecoder().decode(await keys.payloadOf(token, algorithms)));
    if (!isJsonObject(claims)) throw new Error('oidc: failed to unmarshal claims');
    return claims;
  }
}

function headerOf(token: string): { readonly alg?: string | undefined } {
  try {
    return decodeProtectedHeader(token);
  } catch (error) {
    throw new Error('oidc: malformed jwt', { cause: error });
  }
}

/** Returns the unverified `iss` claim, or an empty string if the token is not a JWT. */
function issuerOf(token: string): string {
  const parts = token.split('.', 4);
  if (parts.length !== 3) return '';
  try {
    return issuerIn(parseJson(Buffer.from(parts[1] ?? '', 'base64url').toString()));
  } catch {
    return '';
  }
}
