// Session authentication for the console. The printed link has a single-use token that is exchanged
// for a cookie. Cross-site requests are rejected by Origin and Sec-Fetch-Site, and DNS rebinding by
// Host.
import type { IncomingHttpHeaders } from 'node:http';
import type { UserInfo } from '../apiserver/apimachinery/user-info.ts';
import { constantTimeEqual } from '../runtime/text/constant-time-equal.ts';

export interface Viewer {
  /** Undefined for the owner, who opened the printed link. */
  readonly user: UserInfo | undefined;
  /** Resolves to false once the viewer's bearer token or session is no longer valid. */
  readonly isStillValid: () => Promise<boolean>;
}

export interface OriginRejection {
  readonly code: 401 | 403 | 421;
  readonly message: string;
}

export type LoginResult =
  /** `secret` is the cookie value of the new session. */
  | { readonly type: 'session'; readonly secret: string }
  | { readonly type: 'used-link' | 'invalid-token' };

const maxLinks = 64;
const maxSessions = 256;

export class SessionAuth {
  readonly #newSecret: () => string;
  readonly #userOfToken: (token: string) => Promise<UserInfo | undefined>;
  readonly #links = new Set<string>();
  readonly #usedLinks = new Set<string>();
  readonly #sessions = new Map<string, Viewer>();
  #port = 0;
  /** Counts the calls of `revokeAll`. */
  #generation = 0;

  /** @param newSecret Returns at least 128 unpredictable bits, in hex. */
  constructor(
    newSecret: () => string,
    userOfToken: (token: string) => Promise<UserInfo | undefined>,
  ) {
    this.#newSecret = newSecret;
    this.#userOfToken = userOfToken;
  }

  setPort(port: number): void {
    this.#port = port;
  }

  /** The name includes the port, because browsers share cookies across the ports of a host. */
  get cookieName(): string {
    return `frontdesk-console-${this.#port}`;
  }

  /** Returns a single-use login link. */
  newLink(): string {
    const token = this.#newSecret();
    addLink(this.#links, token);
    return `http://127.0.0.1:${this.#port}/?token=${token}`;
  }

  /** Checks the Host, Origin and Sec-Fetch-Site headers. It must run first for every request. */
  checkOrigin(
    { host = '', origin, ...headers }: IncomingHttpHeaders,
    isPage: boolean,
  ): OriginRejection | undefined {
    // Browsers omit the default port.
    const port = this.#port === 80 ? '' : `:${this.#port}`;
    const names = ['127.0.0.1', 'localhost', '[::1]'].map((name) => `${name}${port}`);
    if (!names.includes(host))
      return { code: 421, message: `this page is served at http://127.0.0.1:${this.#port} only` };
    const fetchSite = headers['sec-fetch-site'];
    // The link may be opened from any site. All other requests must come from the console itself.
    const isCrossSite = fetchSite !== undefined && !['same-origin', 'none'].includes(fetchSite);
    if ((origin !== undefined && origin !== `http://${host}`) || (isCrossSite && !isPage))
      return { code: 403, message: 'cross-site requests are not allowed' };
    return undefined;
  }

  /** Creates a session for the token of an unused link, or for a valid bearer token. */
  async login(token: string): Promise<LoginResult> {
    if (this.#usedLinks.has(token)) return { type: 'used-link' };
    if (this.#links.delete(token)) {
      addLink(this.#usedLinks, token);
      return { type: 'session', secret: this.#createSession() };
    }
    const user = await this.#userOfToken(token);
    if (user === undefined) return { type: 'invalid-token' };
    const isStillValid = async () => (await this.#userOfToken(token)) !== undefined;
    return { type: 'session', secret: this.#createSession({ user, isStillValid }) };
  }

  /** Creates an owner session and returns its cookie. */
  newCookie(): string {
    return `${this.cookieName}=${this.#createSession()}`;
  }

  /** Ends all sessions, and makes the unused links invalid. */
  revokeAll(): void {
    this.#links.clear();
    this.#sessions.clear();
    this.#generation++;
  }

  #createOwner(): Viewer {
    const generation = this.#generation;
    return {
      user: undefined,
      isStillValid: () => Promise.resolve(generation === this.#generation),
    };
  }

  #createSession(viewer = this.#createOwner()): string {
    const secret = this.#newSecret();
    this.#sessions.set(secret, viewer);
    if (this.#sessions.size > maxSessions) this.#sessions.delete(this.#pickEvictionVictim());
    return secret;
  }

  /**
   * Picks the oldest session of the user who has the most. A bearer token can create any number of
   * sessions, which must not evict those of other users. Owner sessions are evicted last.
   */
  #pickEvictionVictim(): string {
    const sessionsByUser = new Map<string, string[]>();
    for (const [secret, { user }] of this.#sessions) {
      if (user === undefined) continue;
      const sessions = sessionsByUser.get(user.name);
      if (sessions === undefined) sessionsByUser.set(user.name, [secret]);
      else sessions.push(secret);
    }
    const [oldest = ''] = this.#sessions.keys();
    const largest = [...sessionsByUser.values()].reduce<readonly string[]>(
      (one, other) => (other.length > one.length ? other : one),
      [],
    );
    return largest[0] ?? oldest;
  }

  viewerOf({ cookie = '' }: IncomingHttpHeaders): Viewer | undefined {
    for (const part of cookie.split(';')) {
      const [name = '', value = ''] = part.trim().split('=');
      if (name !== this.cookieName) continue;
      for (const [secret, viewer] of this.#sessions)
        if (constantTimeEqual(secret, value)) return viewer;
    }
    return undefined;
  }
}

function addLink(links: Set<string>, token: string): void {
  links.add(token);
  const [oldest = ''] = links;
  if (links.size > maxLinks) links.delete(oldest);
}
