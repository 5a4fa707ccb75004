// Issues and authenticates ServiceAccount tokens. A token is valid only while its ServiceAccount
// and its bound object exist with the same UIDs.
import { isJsonObject } from '../../../apimachinery/kube-object.js';
import { parseOwnJson } from '../../../apimachinery/json/json.js';
import { authenticatedGroup, type UserInfo } from '../../../apimachinery/user-info.js';
import { shareTurn } from '../../../../runtime/scheduler/yield.js';
import type { Clock } from '../../../../store/index.js';
import { Remembered } from '../../../../runtime/ttl-cache.js';
import { lifeOf, type FindObject } from '../bound-object-lookup.js';
import { goList } from '../../authorization/rbac/escalation-check.js';
import type { TokenJudge, TokenNotes, TokenVerdict } from '../bearer-token.js';
import {
  accountUser,
  claimsJson,
  readClaims,
  type AccountClaims,
  type ClaimedObject,
} from './claims.js';
import type { AccountKeys } from './keys.js';
import { legacyClaimsJson, legacyIssuer, readLegacyClaims } from './legacy-claims.js';
import { SecretTokens, type LabelSecret } from './legacy-tokens.js';

export interface TokenRules {
  /** New tokens use the first issuer, and all issuers are accepted. */
  readonly issuers: readonly string[];
  /** The API server's audiences. */
  readonly audiences: readonly string[];
  /** Extends Pod tokens to one year, because older clients read their token only once. */
  readonly extendsExpiration: boolean;
  /** The maximum token lifetime, or 0 for no limit. */
  readonly secondsMax: number;
}

/** The clock skew allowed between servers. */
const leewaySeconds = 60;
const tokenLengthMax = 64 * 1024;
const rememberedMs = 10_000;

export class AccountTokens implements TokenJudge {
  readonly rules: TokenRules;
  readonly #clock: Clock;
  /**
   * Caches signature verification only. Audiences, times and bound objects are checked on every
   * request.
   */
  readonly #known: Remembered<AccountClaims>;
  #keys: (() => AccountKeys) | undefined;
  #find: FindObject = () => undefined;
  #ofSecrets: SecretTokens | undefined;

  constructor(rules: TokenRules, clock: Clock) {
    this.rules = rules;
    this.#clock = clock;
    this.#known = new Remembered(clock);
  }

  /** Supplies the keys and the object lookup. No token is accepted before this call. */
  open(keys: () => AccountKeys, find: FindObject, label: LabelSecret): void {
    this.#keys = keys;
    this.#find = find;
    this.#ofSecrets = new SecretTokens(find, label, this.#clock);
  }

  get keys(): AccountKeys {
    if (this.#keys === undefined) throw new Error('ServiceAccount keys are not loaded yet');
    return this.#keys();
  }

  async issue(claims: Omit<AccountClaims, 'issuer'>): Promise<string> {
    const { sign } = await import('./jwt.js');
    return sign(claimsJson({ ...claims, issuer: this.rules.issuers[0] ?? '' }), this.keys.signing);
  }

  /** Issues a legacy token, which does not expire, to be stored in a Secret. */
  async issueForSecret(namespace: string, account: ClaimedObject, secret: string): Promise<string> {
    const { sign } = await import('./jwt.js');
    return sign(legacyClaimsJson(namespace, account, secret), this.keys.signing);
  }

  /** Returns undefined if the token is not a ServiceAccount token. */
  async authenticate(
    token: string,
    audiences: readonly string[] = this.rules.audiences,
  ): Promise<TokenVerdict | undefined> {
    let claims = this.#known.get(token);
    if (claims === undefined) {
      // Unauthenticated clients can send many long tokens at once.
      await shareTurn(token.length);
      if (this.#keys === undefined || !this.#isOurs(token)) return undefined;
      const { verify } = await import('./jwt.js');
      const verified = await verify(token, this.keys.all);
      if (verified.type === 'refused') return verified;
      claims = readClaims(verified.payload) ?? readLegacyClaims(verified.payload);
      if (claims === undefined || !this.#isIssuer(claims.issuer)) return undefined;
      this.#known.add(token, claims, rememberedMs);
    }
    const ofSecrets = claims.issuer === legacyIssuer ? this.#ofSecrets : undefined;
    const named = ofSecrets === undefined ? claims.audiences : this.rules.audiences;
    const meant = named.filter((one) => audiences.includes(one));
    if (meant.length === 0) return refused(wrongAudience(named, audiences));
    const now = this.#clock.now();
    const why =
      timeError(claims, now) ??
      (await ofSecrets?.faultOf(token, claims)) ??
      (await this.#objectError(claims));
    const notes = why ?? (await ofSecrets?.use(claims)) ?? notesOn(claims, now);
    if (typeof notes === 'string') return refused(notes);
    return { type: 'user', user: userOf(claims), audiences: meant, notes };
  }

  /**
   * Checks the unverified `iss` claim. Tokens of other issuers are left to other authenticators.
   */
  #isOurs(token: string): boolean {
    const [, payload, signature, ...more] = token.split('.', 4);
    if (payload === undefined || signature === undefined || more.length > 0) return false;
    if (token.length > tokenLengthMax) return false;
    try {
      const claims = parseOwnJson(Buffer.from(payload, 'base64url').toString());
      const issuer = isJsonObject(claims) ? claims['iss'] : undefined;
      return typeof issuer === 'string' && this.#isIssuer(issuer);
    } catch {
      return false;
    }
  }

  #isIssuer(name: string): boolean {
    return name === legacyIssuer || this.rules.issuers.includes(name);
  }

  async #objectError(claims: AccountClaims): Promise<string | undefined> {
    const { issuer, namespace, account, secret, pod, node } = claims;
    const found = await this.#find('serviceaccounts', `${namespace}/${account.name}`);
    if (found === undefined) return `serviceaccounts ${JSON.stringify(account.name)} not found`;
    const { uid, deletionTimestamp } = lifeOf(found);
    if (this.#isLongGone(deletionTimestamp))
      return `service account ${namespace}/${account.name} has been deleted`;
    if (uid !== account.uid)
      return `service account UID (${uid}) does not match claim (${account.uid})`;
    return (
      (issuer === legacyIssuer
        ? undefined
        : await this.#boundError('secret', `${namespace}/`, secret)) ??
      (await this.#boundError('pod', `${namespace}/`, pod)) ??
      // A Pod-bound token also names the node, but only the Pod determines its validity.
      (pod === undefined ? this.#boundError('node', '', node) : undefined)
    );
  }

  async #boundError(
    kind: 'secret' | 'pod' | 'node',
    folder: string,
    bound: ClaimedObject | undefined,
  ): Promise<string | undefined> {
    if (bound === undefined) return undefined;
    const found = await this.#find(`${kind}s`, `${folder}${bound.name}`);
    const life = found && lifeOf(found);
    if (life === undefined || this.#isLongGone(life.deletionTimestamp))
      return 'service account token has been invalidated';
    const { uid } = life;
    if (uid === bound.uid) return undefined;
    return `${kind} UID (${uid}) does not match service account ${kind} ref claim (${bound.uid})`;
  }

  /**
   * Returns true if the deletionTimestamp is older than the leeway. Until then, a terminating
   * workload can still use its token.
   */
  #isLongGone(deletedAt: string | undefined): boolean {
    const gone = deletedAt === undefined ? NaN : Date.parse(deletedAt);
    return gone < this.#clock.now() - leewaySeconds * 1000;
  }
}

const refused = (why: string): TokenVerdict => ({ type: 'refused', why });

const wrongAudience = (own: readonly string[], asked: readonly string[]): string =>
  `token audiences ${goList(own)} is invalid for the target audiences ${goList(asked)}`;

function timeError(claims: AccountClaims, nowMs: number): string | undefined {
  const now = nowMs / 1000;
  if (now + leewaySeconds < claims.notBefore) return 'service account token is not valid yet';
  if (now - leewaySeconds > claims.expiresAt) return 'service account token has expired';
  if (now + leewaySeconds < claims.issuedAt) return 'service account token is issued in the future';
  return undefined;
}

/**
 * Adds an audit annotation if an extended token is used after its nominal expiration, so that
 * operators can find clients that do not reload their token.
 */
function notesOn(claims: AccountClaims, nowMs: number): TokenNotes | undefined {
  const overSeconds = Math.floor(nowMs / 1000) - (claims.warnAfter ?? Infinity);
  if (overSeconds <= 0) return undefined;
  const text = `subject: ${accountUser(claims)}, seconds after warning threshold: ${overSeconds}`;
  return { annotations: { 'authentication.k8s.io/stale-token': text }, warnings: [] };
}

function userOf(claims: AccountClaims): UserInfo {
  const { namespace, account, id, pod, node } = claims;
  const extra: Record<string, readonly string[]> = {};
  const tell = (what: string, value = ''): void => {
    if (value !== '') extra[`authentication.kubernetes.io/${what}`] = [value];
  };
  tell('credential-id', id && `JTI=${id}`);
  tell('node-name', node?.name);
  tell('node-uid', node?.uid);
  tell('pod-name', pod?.name);
  tell('pod-uid', pod?.uid);
  return {
    name: accountUser(claims),
    uid: account.uid,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, authenticatedGroup],
    extra,
  };
}
