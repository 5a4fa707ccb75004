// Issues and authenticates ServiceAccount tokens. A token is valid only while its ServiceAccount
// and its bound object exist with the same UIDs.
import { isJsonObject } from '../../../apimachinery/kube-object.ts';
import { parseTrustedJson } from '../../../apimachinery/json/json.ts';
import { authenticatedGroup, type UserInfo } from '../../../apimachinery/user-info.ts';
import { yieldIfOverBudget } from '../../../../runtime/scheduler/yield.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import { TtlCache } from '../../../../runtime/collections/ttl-cache.ts';
import { getBoundObjectState, type FindObject } from '../bound-object-lookup.ts';
import { goList } from '../../authorization/rbac/escalation-check.ts';
import type { AudienceAwareAuthenticator, TokenNotes, TokenAuthResult } from '../bearer-token.ts';
import { serviceAccountGroups } from '../implied-groups.ts';
import {
  usernameFromClaims,
  claimsJson,
  readClaims,
  type ServiceAccountClaims,
  type BoundObjectRef,
} from './claims.ts';
import type { ServiceAccountKeySet } from './keys.ts';
import {
  legacyClaimsJson,
  legacyIssuer,
  readLegacyClaims,
  LegacyTokenValidator,
  type LabelSecret,
} from './legacy-tokens.ts';
import { sign, verify } from './jwt.ts';

export interface ServiceAccountTokenOptions {
  /** New tokens use the first issuer, and all issuers are accepted. */
  readonly issuers: readonly string[];
  /** The API server's audiences. */
  readonly audiences: readonly string[];
  /** Extends Pod tokens to one year, because older clients read their token only once. */
  readonly extendsExpiration: boolean;
  /** The maximum token lifetime, or 0 for no limit. */
  readonly maxExpirationSeconds: number;
}

/** The clock skew allowed between servers. */
const leewaySeconds = 60;
const maxTokenLength = 64 * 1024;
const cacheTtlMs = 10_000;
const invalidated = 'service account token has been invalidated';

export class ServiceAccountTokens implements AudienceAwareAuthenticator {
  readonly rules: ServiceAccountTokenOptions;
  readonly #clock: Clock;
  /**
   * Caches signature verification only. Audiences, times and bound objects are checked on every
   * request. An entry holds only for its set of keys, because a key can be withdrawn.
   */
  readonly #verifiedClaims: TtlCache<{ claims: ServiceAccountClaims; keys: ServiceAccountKeySet }>;
  #keys: (() => ServiceAccountKeySet) | undefined;
  #find: FindObject = () => undefined;
  #legacyTokens: LegacyTokenValidator | undefined;

  constructor(rules: ServiceAccountTokenOptions, clock: Clock) {
    this.rules = rules;
    this.#clock = clock;
    this.#verifiedClaims = new TtlCache(clock);
  }

  /** Supplies the keys and the object lookup. No token is accepted before this call. */
  open(keys: () => ServiceAccountKeySet, find: FindObject, label: LabelSecret): void {
    this.#keys = keys;
    this.#find = find;
    this.#legacyTokens = new LegacyTokenValidator(find, label, this.#clock);
  }

  get keys(): ServiceAccountKeySet {
    if (this.#keys === undefined) throw new Error('ServiceAccount keys are not loaded yet');
    return this.#keys();
  }

  async issue(claims: Omit<ServiceAccountClaims, 'issuer'>): Promise<string> {
    return sign(claimsJson({ ...claims, issuer: this.rules.issuers[0] ?? '' }), this.keys.signing);
  }

  /** Issues a legacy token, which does not expire, to be stored in a Secret. */
  async issueForSecret(
    namespace: string,
    account: BoundObjectRef,
    secret: string,
  ): Promise<string> {
    return sign(legacyClaimsJson(namespace, account, secret), this.keys.signing);
  }

  /** Returns undefined if the token is not a ServiceAccount token. */
  async authenticate(
    token: string,
    audiences: readonly string[] = this.rules.audiences,
  ): Promise<TokenAuthResult | undefined> {
    const cached = this.#verifiedClaims.get(token);
    let claims = cached && cached.keys === this.keys ? cached.claims : undefined;
    if (claims === undefined) {
      // Unauthenticated clients can send many long tokens at once.
      await yieldIfOverBudget(token.length);
      if (this.#keys === undefined || !this.#hasOwnIssuer(token)) return undefined;
      const { keys } = this;
      const verified = await verify(token, keys.all);
      if (verified.type === 'refused') return verified;
      claims = readClaims(verified.payload) ?? readLegacyClaims(verified.payload);
      if (claims === undefined || !this.#isIssuer(claims.issuer)) return undefined;
      this.#verifiedClaims.add(token, { claims, keys }, cacheTtlMs);
    }
    // `legacyTokens` is set only for a legacy token. Such a token names no audience, and is valid
    // for those of the API server.
    const legacyTokens = claims.issuer === legacyIssuer ? this.#legacyTokens : undefined;
    const tokenAudiences = legacyTokens === undefined ? claims.audiences : this.rules.audiences;
    const matchedAudiences = tokenAudiences.filter((audience) => audiences.includes(audience));
    if (matchedAudiences.length === 0) return refused(wrongAudience(tokenAudiences, audiences));
    const now = this.#clock.now();
    const rejection =
      validateTimes(claims, now) ??
      (await legacyTokens?.validate(token, claims)) ??
      (await this.#validateObjects(claims));
    if (rejection !== undefined) return refused(rejection);
    const notes = (await legacyTokens?.recordUse(claims)) ?? staleTokenNotes(claims, now);
    if (typeof notes === 'string') return refused(notes);
    return { type: 'user', user: userFromClaims(claims), audiences: matchedAudiences, notes };
  }

  /**
   * Checks the unverified `iss` claim. Tokens of other issuers are left to other authenticators.
   */
  #hasOwnIssuer(token: string): boolean {
    const [, payload, signature, ...extraParts] = token.split('.', 4);
    if (payload === undefined || signature === undefined || extraParts.length > 0) return false;
    if (token.length > maxTokenLength) return false;
    try {
      const claims = parseTrustedJson(Buffer.from(payload, 'base64url').toString());
      const issuer = isJsonObject(claims) ? claims['iss'] : undefined;
      return typeof issuer === 'string' && this.#isIssuer(issuer);
    } catch {
      return false;
    }
  }

  #isIssuer(name: string): boolean {
    return name === legacyIssuer || this.rules.issuers.includes(name);
  }

  async #validateObjects(claims: ServiceAccountClaims): Promise<string | undefined> {
    const { issuer, namespace, account, secret, pod, node } = claims;
    const entry = await this.#find('serviceaccounts', `${namespace}/${account.name}`);
    if (entry === undefined) return `serviceaccounts ${JSON.stringify(account.name)} not found`;
    const { uid, deletionTimestamp } = getBoundObjectState(entry);
    if (uid !== account.uid)
      return `service account UID (${uid}) does not match claim (${account.uid})`;
    if (this.#isDeletedBeyondLeeway(deletionTimestamp))
      return `service account ${namespace}/${account.name} has been deleted`;
    // The Secret of a legacy token has already been checked by LegacyTokenValidator.
    return (
      (issuer === legacyIssuer
        ? undefined
        : await this.#validateBoundObject('secret', `${namespace}/`, secret)) ??
      (await this.#validateBoundObject('pod', `${namespace}/`, pod)) ??
      // A Pod-bound token also names the node, but only the Pod determines its validity.
      (pod === undefined ? this.#validateBoundObject('node', '', node) : undefined)
    );
  }

  async #validateBoundObject(
    kind: 'secret' | 'pod' | 'node',
    pathPrefix: string,
    bound: BoundObjectRef | undefined,
  ): Promise<string | undefined> {
    if (bound === undefined) return undefined;
    const entry = await this.#find(`${kind}s`, `${pathPrefix}${bound.name}`);
    if (entry === undefined) return invalidated;
    const { uid, deletionTimestamp } = getBoundObjectState(entry);
    if (uid !== bound.uid)
      return `${kind} UID (${uid}) does not match service account ${kind} ref claim (${bound.uid})`;
    return this.#isDeletedBeyondLeeway(deletionTimestamp) ? invalidated : undefined;
  }

  /**
   * Returns true if the deletionTimestamp is older than the leeway. Until then, a terminating
   * workload can still use its token.
   */
  #isDeletedBeyondLeeway(deletedAt: string | undefined): boolean {
    if (deletedAt === undefined) return false;
    return Date.parse(deletedAt) < this.#clock.now() - leewaySeconds * 1000;
  }
}

const refused = (message: string): TokenAuthResult => ({ type: 'refused', message });

const wrongAudience = (
  tokenAudiences: readonly string[],
  requestedAudiences: readonly string[],
): string =>
  `token audiences ${goList(tokenAudiences)} is invalid for the target audiences ${goList(requestedAudiences)}`;

function validateTimes(claims: ServiceAccountClaims, nowMs: number): string | undefined {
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
function staleTokenNotes(claims: ServiceAccountClaims, nowMs: number): TokenNotes | undefined {
  const overSeconds = Math.floor(nowMs / 1000) - (claims.warnAfter ?? Infinity);
  if (overSeconds <= 0) return undefined;
  const text = `subject: ${usernameFromClaims(claims)}, seconds after warning threshold: ${overSeconds}`;
  return { annotations: { 'authentication.k8s.io/stale-token': text }, warnings: [] };
}

function userFromClaims(claims: ServiceAccountClaims): UserInfo {
  const { namespace, account, id, pod, node } = claims;
  const extra: Record<string, readonly string[]> = {};
  const setExtra = (key: string, value = ''): void => {
    if (value !== '') extra[`authentication.kubernetes.io/${key}`] = [value];
  };
  setExtra('credential-id', id && `JTI=${id}`);
  setExtra('node-name', node?.name);
  setExtra('node-uid', node?.uid);
  setExtra('pod-name', pod?.name);
  setExtra('pod-uid', pod?.uid);
  return {
    name: usernameFromClaims(claims),
    uid: account.uid,
    groups: [...serviceAccountGroups(namespace), authenticatedGroup],
    extra,
  };
}
