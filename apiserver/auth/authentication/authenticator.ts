// Authenticates a request by its client certificate or, failing that, its bearer token. A request
// with neither is anonymous. An invalid token is rejected and never treated as anonymous. As in
// kube-apiserver, Authorization schemes other than Bearer are ignored.
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { chainsToBundle, parsePemCertificates, presentedChainOf } from './certificate-chain.ts';
import { X509Authenticator, type Identity } from './x509.ts';
import type { DistinctHeaders, FrontProxy } from './request-header.ts';
import type { ServiceAccountTokens } from './service-account/token-authenticator.ts';
import type { TokenAuthenticator, AudienceAwareAuthenticator, TokenNotes } from './bearer-token.ts';
import { type ClientId, getClientAddress } from './client-address.ts';
import { offeredProtocols } from './websocket-token.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';

/** The result of authenticating a token, as reported in the status of a TokenReview. */
export interface TokenReviewResult {
  /** Undefined if the token is unknown or is not valid for the requested audiences. */
  readonly user: UserInfo | undefined;
  /** The requested audiences that the token is valid for. */
  readonly audiences: readonly string[];
  /** The reasons that authenticators gave for rejecting the token. */
  readonly errors: readonly string[];
  readonly notes?: TokenNotes | undefined;
}

/** The fields of an HTTP request that authentication reads. */
export interface AuthenticationRequest {
  readonly method?: string | undefined;
  readonly headers: {
    readonly authorization?: string | undefined;
    readonly upgrade?: string | undefined;
    readonly 'sec-websocket-protocol'?: string | undefined;
    readonly 'sec-fetch-site'?: string | string[] | undefined;
  };
  readonly headersDistinct: DistinctHeaders;
}

const refused: Identity = { type: 'refused' };
const anonymous: Identity = { type: 'anonymous' };

/**
 * CSRF protection: treats a certificate-authenticated POST from another origin as anonymous. A
 * browser presents the user's client certificate for requests from any page, and a page can POST
 * without a CORS preflight. A page cannot forge Sec-Fetch-Site. Reads are unaffected, because
 * another origin cannot see the response.
 */
function ignoreCrossOriginPost(
  certIdentity: Identity,
  { method, headers }: AuthenticationRequest,
): Identity {
  const site = headers['sec-fetch-site'];
  const isCrossOriginPost = method === 'POST' && (site === 'cross-site' || site === 'same-site');
  return isCrossOriginPost && certIdentity.type === 'user' ? anonymous : certIdentity;
}

export class Authenticator {
  readonly #tokens: readonly TokenAuthenticator[];
  readonly #serviceAccounts: ServiceAccountTokens;
  /** Tried in order for tokens that the built-in authenticators do not accept. */
  readonly #externalAuthenticators: readonly AudienceAwareAuthenticator[];
  readonly #certificates: X509Authenticator;
  readonly #frontProxy: FrontProxy | undefined;

  constructor(
    tokens: readonly TokenAuthenticator[],
    serviceAccounts: ServiceAccountTokens,
    frontProxy?: FrontProxy,
    externalAuthenticators: readonly AudienceAwareAuthenticator[] = [],
  ) {
    this.#tokens = tokens;
    this.#serviceAccounts = serviceAccounts;
    this.#frontProxy = frontProxy;
    this.#externalAuthenticators = externalAuthenticators;
    this.#certificates = new X509Authenticator(frontProxy);
  }

  /** Replaces the PEM CA bundles for users and for front proxies. A CA may be in both. */
  trust(userCas: readonly string[], proxyCas: readonly string[]): void {
    this.#certificates.trust(userCas, proxyCas);
  }

  identify(socket: Socket, request: AuthenticationRequest): Identity | Promise<Identity> {
    const certIdentity =
      socket instanceof TLSSocket ? this.#certificates.identify(socket, systemTimeMs()) : anonymous;
    const identity =
      certIdentity.type === 'proxy'
        ? (this.#identityFromProxyHeaders(request) ??
          ignoreCrossOriginPost(certIdentity.certificateUser, request))
        : ignoreCrossOriginPost(certIdentity, request);
    return identity.type === 'user'
      ? identity
      : (this.identifyByToken(socket, request) ?? identity);
  }

  /**
   * Returns the user of the connection's client certificate, if the CA `caPem` has issued it
   * directly. A front proxy has no such user, because it sends the requests of others.
   */
  userCertifiedBy(caPem: string, socket: TLSSocket): UserInfo | undefined {
    const nowMs = systemTimeMs();
    const identity = this.#certificates.identify(socket, nowMs);
    if (identity.type !== 'user') return undefined;
    const leaf = presentedChainOf(socket).slice(0, 1);
    const isIssued = chainsToBundle(leaf, parsePemCertificates(caPem), nowMs, () => true);
    return isIssued ? identity.user : undefined;
  }

  /** Ignores the client certificate. Returns undefined if the request has no token. */
  identifyByToken(
    socket: Socket,
    { headers }: AuthenticationRequest,
  ): MaybePromise<Identity> | undefined {
    // The token is undefined if there is none, and '' if a WebSocket token is malformed.
    const token = bearerToken(headers.authorization ?? '') || webSocketToken(headers);
    if (token === undefined) return undefined;
    return token === '' ? refused : this.#identityOfToken(token, socket);
  }

  /** Returns the user named in a front proxy's request headers, or undefined if they name none. */
  #identityFromProxyHeaders({ headersDistinct }: AuthenticationRequest): Identity | undefined {
    const user = this.#frontProxy?.userOf(headersDistinct);
    return user && { type: 'user', user };
  }

  async userOfToken(token: string): Promise<UserInfo | undefined> {
    return (await this.review(token)).user;
  }

  /**
   * Authenticates a bearer token for the requested audiences. A token without audiences of its own
   * is valid only for this API server's audiences.
   */
  async review(
    token: string,
    requestedAudiences: readonly string[] = this.#serviceAccounts.rules.audiences,
    clientAddress?: ClientId,
  ): Promise<TokenReviewResult> {
    const audiences = requestedAudiences.filter((audience) =>
      this.#serviceAccounts.rules.audiences.includes(audience),
    );
    const user = audiences.length === 0 ? undefined : await this.#userOfPlainToken(token);
    if (user !== undefined) return { user, audiences, errors: [] };
    return this.#reviewWithAudiences(token, requestedAudiences, clientAddress);
  }

  /** Tries the authenticators of tokens without audiences. Static tokens need no promise. */
  #userOfPlainToken(token: string, index = 0): MaybePromise<UserInfo | undefined> {
    if (index === this.#tokens.length) return undefined;
    return andThen(
      this.#tokens[index]?.authenticateToken(token),
      (user) => user ?? this.#userOfPlainToken(token, index + 1),
    );
  }

  async #reviewWithAudiences(
    token: string,
    audiences: readonly string[],
    clientAddress: ClientId | undefined,
  ): Promise<TokenReviewResult> {
    const errors: string[] = [];
    for (const authenticator of [this.#serviceAccounts, ...this.#externalAuthenticators]) {
      const result = await authenticator.authenticate(token, audiences, clientAddress);
      if (result?.type === 'user') return { ...result, errors: [] };
      if (result !== undefined) errors.push(result.message);
    }
    return { user: undefined, audiences: [], errors };
  }

  /** Like `review`, but synchronous for a static token. */
  #identityOfToken(token: string, socket: Socket): MaybePromise<Identity> {
    const { audiences } = this.#serviceAccounts.rules;
    const found = audiences.length === 0 ? undefined : this.#userOfPlainToken(token);
    return andThen(found, (plainUser): MaybePromise<Identity> => {
      if (plainUser !== undefined) return { type: 'user', user: plainUser };
      return this.#reviewWithAudiences(token, audiences, getClientAddress(socket)).then(
        ({ user, notes }) => (user === undefined ? refused : { type: 'user', user, notes }),
      );
    });
  }
}

/**
 * Returns the bearer token, or an empty string if there is none. Ignores anything after the token.
 */
function bearerToken(authorization: string): string {
  const [scheme = '', token = ''] = authorization.trim().split(' ', 2);
  return scheme.toLowerCase() === 'bearer' ? token : '';
}

/**
 * Returns the token from the WebSocket subprotocols: undefined if there is none, and an empty
 * string if it is malformed.
 */
const webSocketToken = (headers: AuthenticationRequest['headers']): string | undefined =>
  headers.upgrade?.toLowerCase() === 'websocket'
    ? offeredProtocols(headers['sec-websocket-protocol']).token
    : undefined;
