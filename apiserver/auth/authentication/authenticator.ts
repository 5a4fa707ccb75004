// Authenticates a request by its client certificate or, failing that, its bearer token. A request
// with neither is anonymous. An invalid token is rejected and never treated as anonymous. As in
// kube-apiserver, Authorization schemes other than Bearer are ignored.
import type { TLSSocket } from 'node:tls';
import { ClientCertificates } from './x509.js';
import type { DistinctHeaders, FrontProxy } from './request-header.js';
import type { AccountTokens } from './service-account/token-authenticator.js';
import type { TokenAuthenticator, TokenJudge, TokenNotes } from './bearer-token.js';
import type { Sender } from '../../webhook-client/fair-limiter.js';
import { senderOf } from './client-address.js';
import { offeredProtocols } from './websocket-token.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import { systemTimeMs } from '../../../store/index.js';

export type Identity =
  | { readonly type: 'user'; readonly user: UserInfo; readonly notes?: TokenNotes | undefined }
  | { readonly type: 'anonymous' }
  | { readonly type: 'refused' };

/** The result of authenticating a token, as reported in the status of a TokenReview. */
export interface TokenReview {
  /** Undefined if the token is unknown or is not valid for the requested audiences. */
  readonly user: UserInfo | undefined;
  /** The requested audiences that the token is valid for. */
  readonly audiences: readonly string[];
  /** The reasons that authenticators gave for rejecting the token. */
  readonly errors: readonly string[];
  readonly notes?: TokenNotes | undefined;
}

/** The fields of an HTTP request that authentication reads. */
export interface Presented {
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

/**
 * CSRF protection: treats a certificate-authenticated POST from another origin as anonymous. A
 * browser presents the user's client certificate for requests from any page, and a page can POST
 * without a CORS preflight. A page cannot forge Sec-Fetch-Site. Reads are unaffected, because
 * another origin cannot see the response.
 */
function ownWish(shown: Identity, { method, headers }: Presented): Identity {
  const site = headers['sec-fetch-site'];
  const isOthers = method === 'POST' && (site === 'cross-site' || site === 'same-site');
  return isOthers && shown.type === 'user' ? { type: 'anonymous' } : shown;
}

export class Authenticator {
  readonly #tokens: readonly TokenAuthenticator[];
  readonly #accounts: AccountTokens;
  /** Tried in order for tokens that the built-in authenticators do not accept. */
  readonly #others: readonly TokenJudge[];
  readonly #certificates: ClientCertificates;
  readonly #frontProxy: FrontProxy | undefined;

  constructor(
    tokens: readonly TokenAuthenticator[],
    accounts: AccountTokens,
    frontProxy?: FrontProxy,
    others: readonly TokenJudge[] = [],
  ) {
    this.#tokens = tokens;
    this.#accounts = accounts;
    this.#frontProxy = frontProxy;
    this.#others = others;
    this.#certificates = new ClientCertificates(frontProxy);
  }

  /** Replaces the PEM CA bundles for users and for front proxies. A CA may be in both. */
  trust(ofUsers: readonly string[], ofProxies: readonly string[]): void {
    this.#certificates.trust(ofUsers, ofProxies);
  }

  identify(socket: TLSSocket, request: Presented): Identity | Promise<Identity> {
    const shown = this.#certificates.identify(socket, systemTimeMs());
    const identity =
      shown.type === 'proxy'
        ? (this.#callerOf(request) ?? ownWish(shown.itself, request))
        : ownWish(shown, request);
    if (identity.type === 'user') return identity;
    const { headers } = request;
    const token = bearerToken(headers.authorization ?? '') || tokenOfWebSocket(headers);
    if (token === undefined) return identity;
    return token === '' ? refused : this.#identityOfToken(token, senderOf(socket));
  }

  /** Returns the user named in a front proxy's request headers, or undefined if they name none. */
  #callerOf({ headersDistinct }: Presented): Identity | undefined {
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
    asked: readonly string[] = this.#accounts.rules.audiences,
    sender?: Sender,
  ): Promise<TokenReview> {
    const audiences = asked.filter((one) => this.#accounts.rules.audiences.includes(one));
    for (const tokens of audiences.length === 0 ? [] : this.#tokens) {
      const user = await tokens.authenticateToken(token);
      if (user !== undefined) return { user, audiences, errors: [] };
    }
    const errors: string[] = [];
    for (const judge of [this.#accounts, ...this.#others]) {
      const verdict = await judge.authenticate(token, asked, sender);
      if (verdict?.type === 'user') return { ...verdict, errors: [] };
      if (verdict !== undefined) errors.push(verdict.why);
    }
    return { user: undefined, audiences: [], errors };
  }

  async #identityOfToken(token: string, sender: Sender): Promise<Identity> {
    const { user, notes } = await this.review(token, undefined, sender);
    return user === undefined ? refused : { type: 'user', user, notes };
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
const tokenOfWebSocket = (headers: Presented['headers']): string | undefined =>
  headers.upgrade?.toLowerCase() === 'websocket'
    ? offeredProtocols(headers['sec-websocket-protocol']).token
    : undefined;
