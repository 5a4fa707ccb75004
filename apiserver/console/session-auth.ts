// Door: who may see the page. The link that is printed opens it once: its token becomes a cookie of this browser. Other sites are
// refused by Origin and by where the browser says a request comes from, other names for this machine by Host (DNS rebinding).
import { timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { UserInfo } from '../apimachinery/user-info.js';

export interface Viewer {
  /** Undefined: whoever runs the server. */
  readonly user: UserInfo | undefined;
  /** False: the token that he came with is good no more. */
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

  /** @param newSecret 128 bits or more that nobody can guess, in hex */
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

  /** Of this server alone: cookies do not know ports. */
  get cookieName(): string {
    return `frontdesk-console-${this.#port}`;
  }

  /** Good for one browser. */
  newLink(): string {
    const token = this.#newSecret();
    this.#links.add(token);
    const [oldest = ''] = this.#links;
    if (this.#links.size > linksMax) this.#links.delete(oldest);
    return `http://127.0.0.1:${this.#port}/?token=${token}`;
  }

  /** For every request, before anything else. */
  refuses(
    { host = '', origin, ...headers }: IncomingHttpHeaders,
    isPage: boolean,
  ): Refusal | undefined {
    // Browsers leave out what http:// means anyway.
    const port = this.#port === 80 ? '' : `:${this.#port}`;
    const names = ['127.0.0.1', 'localhost', '[::1]'].map((name) => `${name}${port}`);
    if (!names.includes(host))
      return { code: 421, message: `this page is served at http://127.0.0.1:${this.#port} only` };
    const from = headers['sec-fetch-site'];
    // The link may be clicked anywhere; all else comes from the page itself.
    const isForeign = from !== undefined && !['same-origin', 'none'].includes(from);
    if ((origin !== undefined && origin !== `http://${host}`) || (isForeign && !isPage))
      return { code: 403, message: 'another site may not use this page' };
    return undefined;
  }

  /** The cookie's value, or undefined for a token that is no link's (any more) and no user's. */
  async enter(token: string): Promise<string | undefined> {
    const isLink = this.#links.delete(token);
    if (isLink) return this.#admit();
    const user = await this.#userOfToken(token);
    const isWelcome = async () => (await this.#userOfToken(token)) !== undefined;
    return user && this.#admit({ user, isWelcome });
  }

  /** Lets in whoever it is given to, as who runs the server. */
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
   * The oldest place of the user who has most: a token lets him in as often as he likes, a link once. Nobody else is to lose his place
   * by that, and who runs the server last of all.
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
