// Authenticator: who sends this request? A client certificate of the client CA, else a bearer token,
// else nobody. A bad token is never the same as none; other schemes say nothing here, as with kube-apiserver. Read next: http/stages/authenticate.ts.
import type { TLSSocket } from 'node:tls';
import { ClientCertificates } from './client-certificates.js';
import type { DistinctHeaders, FrontProxy } from './front-proxy.js';
import type { AccountTokens } from './service-accounts/account-tokens.js';
import type { TokenAuthenticator, TokenJudge, TokenNotes } from './tokens.js';
import type { Sender } from '../webhooks/fair-lane.js';
import { senderOf } from './sender.js';
import { offeredProtocols } from './websocket-token.js';
import type { UserInfo } from '../object/user-info.js';
import { systemTimeMs } from '../../store/index.js';

export type Identity =
  | { readonly type: 'user'; readonly user: UserInfo; readonly notes?: TokenNotes | undefined }
  | { readonly type: 'anonymous' }
  | { readonly type: 'refused' };

/** What a TokenReview is told. */
export interface TokenReview {
  /** Undefined: the token is nobody's, or not for these audiences. */
  readonly user: UserInfo | undefined;
  /** Of those that were asked for, whom the token is for. */
  readonly audiences: readonly string[];
  /** Why there is no user, as far as that is known. */
  readonly errors: readonly string[];
  readonly notes?: TokenNotes | undefined;
}

/** Where a request says who sends it. */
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
 * A browser shows its user's certificate for whatever any page asks, and a page may POST without asking us first: then there is
 * nobody. What the browser says of the page, the page cannot change. Reading stays as it is: others cannot see the answer.
 */
function ownWish(shown: Identity, { method, headers }: Presented): Identity {
  const site = headers['sec-fetch-site'];
  const isOthers = method === 'POST' && (site === 'cross-site' || site === 'same-site');
  return isOthers && shown.type === 'user' ? { type: 'anonymous' } : shown;
}

export class Authenticator {
  readonly #tokens: readonly TokenAuthenticator[];
  readonly #accounts: AccountTokens;
  /** Asked in this order for what nobody here knows. */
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

  /** PEM: whose certificates count from now on. An authority may be in both. */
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

  /** Undefined: the proxy names nobody. */
  #callerOf({ headersDistinct }: Presented): Identity | undefined {
    const user = this.#frontProxy?.userOf(headersDistinct);
    return user && { type: 'user', user };
  }

  async userOfToken(token: string): Promise<UserInfo | undefined> {
    return (await this.review(token)).user;
  }

  /** `asked`: for whom the token must be; tokens that name nobody are for this API. */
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

/** Empty: there is none. What follows the token does not count. */
function bearerToken(authorization: string): string {
  const [scheme = '', token = ''] = authorization.trim().split(' ', 2);
  return scheme.toLowerCase() === 'bearer' ? token : '';
}

/** Undefined: there is none. Empty: what should be one is not. */
const tokenOfWebSocket = (headers: Presented['headers']): string | undefined =>
  headers.upgrade?.toLowerCase() === 'websocket'
    ? offeredProtocols(headers['sec-websocket-protocol']).token
    : undefined;
