// Viewer: a browser without a picture: opens the printed link, keeps its cookie, reads the stream, gives orders.
import { request, type IncomingMessage } from 'node:http';
import type { Fact, Order } from '../../../apiserver/console/events.js';

export interface PageAnswer {
  readonly code: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

type Headers = Readonly<Record<string, string>>;

export class Viewer {
  readonly url: URL;
  readonly #cookie: string;
  readonly #ends: (() => void)[] = [];

  constructor(url: URL, cookie: string) {
    this.url = url;
    this.#cookie = cookie;
  }

  static async enter(link: string): Promise<Viewer> {
    const { code, headers, text } = await ask(new URL(link));
    const [cookie = ''] = headers['set-cookie'] ?? [];
    if (code !== 303 || cookie === '') throw new Error(`not let in: ${code} ${text}`);
    return new Viewer(new URL('/', link), cookie.split(';')[0] ?? '');
  }

  get(path: string, headers: Headers = {}): Promise<PageAnswer> {
    return ask(new URL(path, this.url), { headers: { cookie: this.#cookie, ...headers } });
  }

  async json<T>(path: string): Promise<T> {
    return JSON.parse((await this.get(path)).text) as T; // as: tests look at what they expect
  }

  give(order: Order | object | null): Promise<PageAnswer> {
    const headers = { cookie: this.#cookie, 'content-type': 'application/json' };
    return ask(new URL('/orders', this.url), {
      method: 'POST',
      headers,
      body: JSON.stringify(order),
    });
  }

  /** The stream, or a refusal. */
  async askToLook(): Promise<IncomingMessage> {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      request(new URL('/events', this.url), { headers: { cookie: this.#cookie } }, resolve)
        .once('error', reject)
        .end();
    });
    this.#ends.push(() => answer.destroy());
    return answer;
  }

  /** Resolves when the stream has begun. */
  async look(): Promise<Sight> {
    const answer = await this.askToLook();
    const sight = new Sight(answer);
    await sight.until(() => sight.hello !== undefined);
    return sight;
  }

  /** A stream that nobody reads. */
  async stare(): Promise<IncomingMessage> {
    const { answer } = await this.look();
    return answer.pause();
  }

  leave(): void {
    for (const end of this.#ends.splice(0)) end();
  }
}

/** What one stream has told so far. */
export class Sight {
  readonly answer: IncomingMessage;
  readonly facts: Fact[] = [];
  hello: Record<string, unknown> | undefined;
  hellos = 0;
  #text = '';
  #waiting: (() => void)[] = [];

  constructor(answer: IncomingMessage) {
    this.answer = answer;
    answer.on('error', () => undefined);
    answer.setEncoding('utf8').on('data', (text: string) => {
      const events = (this.#text + text).split('\n\n');
      this.#text = events.pop() ?? '';
      for (const event of events) this.#hear(event);
      for (const look of [...this.#waiting]) look();
    });
  }

  /** Resolves once it is so, looked at after each message. */
  until(isSo: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (!isSo()) return;
        this.#waiting = this.#waiting.filter((each) => each !== look);
        resolve();
      };
      this.#waiting.push(look);
      look();
    });
  }

  async fact<Type extends Fact['type']>(
    type: Type,
    isIt: (fact: Extract<Fact, { type: Type }>) => boolean = () => true,
  ): Promise<Extract<Fact, { type: Type }>> {
    const find = (): Extract<Fact, { type: Type }> | undefined =>
      this.facts.find(
        (fact): fact is Extract<Fact, { type: Type }> =>
          // as: the type says which of them it is
          fact.type === type && isIt(fact as Extract<Fact, { type: Type }>),
      );
    await this.until(() => find() !== undefined);
    const found = find();
    if (found === undefined) throw new Error('it was there a moment ago');
    return found;
  }

  #hear(event: string): void {
    const [, name = '', data = ''] = /^event: (\w+)\ndata: (.*)$/.exec(event) ?? [];
    if (name === 'hello') {
      this.hello = JSON.parse(data) as Record<string, unknown>; // as: see #hello of the server
      this.hellos++;
    } else if (name === 'facts') {
      for (const fact of JSON.parse(data) as Fact[]) this.facts.push(fact); // as: the server's own type
    }
  }
}

export function ask(
  url: URL,
  {
    method = 'GET',
    headers = {},
    body,
  }: { method?: string; headers?: Headers; body?: string } = {},
): Promise<PageAnswer> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, headers, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.once('end', () => {
        resolve({ code: response.statusCode ?? 0, headers: response.headers, text });
      });
    });
    sent.once('error', reject).end(body);
  });
}
