// Session authentication for the console. The printed link has a single-use token that is exchanged
// for a cookie. Cross-site requests are rejected by Origin and Sec-Fetch-Site, and DNS rebinding by
// Host.
import { timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { UserInfo } from '../apimachinery/user-info.js';

export interface Viewer {
  /** Undefined for the owner, who opened the printed link. */
  readonly user: UserInfo | undefined;
  /** Resolves to false once the viewer's bearer token is no longer valid. */
  readonly isWelcome: () => Promise<boolean>;
}

export interface Refusal {
  readonly code: 401 | 403 | 421;
  readonly message: string;
}

const owner: Viewer = { user: undefined, isWelcome: () => Promise.resolve(true) };

const linksMax = 64;
const viewersMax = 256;

export class Door {
  readonly #newSecret: () => string;
  readonly #userOfToken: (token: string) => Promise<UserInfo | undefined>;
  readonly #links = new Set<string>();
  readonly #viewers = new Map<string, Viewer>();
  #port = 0;

  /** @param newSecret Returns at least 128 unpredictable bits, in hex. */
  constructor(
    newSecret: () => string,
    userOfToken: (token: string) => Promise<UserInfo | undefined>,
  ) {
    this.#newSecret = newSecret;
    this.#userOfToken = userOfToken;
  }

  opensAt(port: number): void {
    this.#port = port;
  }

  /** The name includes the port, because browsers share cookies across the ports of a host. */
  get cookieName(): string {
    return `frontdesk-console-${this.#port}`;
  }

  /** Returns a single-use login link. */
  newLink(): string {
    const token = this.#newSecret();
    this.#links.add(token);
    const [oldest = ''] = this.#links;
    if (this.#links.size > linksMax) this.#links.delete(oldest);
    return `http://127.0.0.1:${this.#port}/?token=${token}`;
  }

  /** Checks the Host, Origin and Sec-Fetch-Site headers. It must run first for every request. */
  refuses(
    { host = '', origin, ...headers }: IncomingHttpHeaders,
    isPage: boolean,
  ): Refusal | undefined {
    // Browsers omit the default port.
    const port = this.#port === 80 ? '' : `:${this.#port}`;
    const names = ['127.0.0.1', 'localhost', '[::1]'].map((name) => `${name}${port}`);
    if (!names.includes(host))
      return { code: 421, message: `this page is served at http://127.0.0.1:${this.#port} only` };
    const from = headers['sec-fetch-site'];
    // The link may be opened from any site. All other requests must come from the console itself.
    const isForeign = from !== undefined && !['same-origin', 'none'].includes(from);
    if ((origin !== undefined && origin !== `http://${host}`) || (isForeign && !isPage))
      return { code: 403, message: 'cross-site requests are not allowed' };
    return undefined;
  }

  /**
   * Creates a session and returns its cookie value. Returns undefined if the token is neither an
   * unused link token nor a valid bearer token.
   */
  async enter(token: string): Promise<string | undefined> {
    const isLink = this.#links.delete(token);
    if (isLink) return this.#admit();
    const user = await this.#userOfToken(token);
    const isWelcome = async () => (await this.#userOfToken(token)) !== undefined;
    return user && this.#admit({ user, isWelcome });
  }

  /** Creates an owner session and returns its cookie. */
  newCookie(): string {
    return `${this.cookieName}=${this.#admit()}`;
  }

  #admit(viewer = owner): string {
    const secret = this.#newSecret();
    this.#viewers.set(secret, viewer);
    if (this.#viewers.size > viewersMax) this.#viewers.delete(this.#firstToGo());
    return secret;
  }

  /**
   * Picks the oldest session of the user who has the most. A bearer token can create any number of
   * sessions, which must not evict those of other users. Owner sessions are evicted last.
   */
  #firstToGo(): string {
    const places = new Map<string, string[]>();
    for (const [secret, { user }] of this.#viewers) {
      if (user === undefined) continue;
      const his = places.get(user.name);
      if (his === undefined) places.set(user.name, [secret]);
      else his.push(secret);
    }
    const [oldest = ''] = this.#viewers.keys();
    const most = [...places.values()].reduce<readonly string[]>(
      (one, other) => (other.length > one.length ? other : one),
      [],
    );
    return most[0] ?? oldest;
  }

  viewerOf({ cookie = '' }: IncomingHttpHeaders): Viewer | undefined {
    for (const part of cookie.split(';')) {
      const [name = '', value = ''] = part.trim().split('=');
      if (name !== this.cookieName) continue;
      for (const [secret, viewer] of this.#viewers) if (isSame(secret, value)) return viewer;
    }
    return undefined;
  }
}

function isSame(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.length === right.length && timingSafeEqual(left, right);
}
