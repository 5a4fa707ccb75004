// A console client for tests. It opens the login link, keeps the session cookie, reads the event
// stream and sends control commands.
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
    if (code !== 303 || cookie === '') throw new Error(`login failed: ${code} ${text}`);
    return new Viewer(new URL('/', link), cookie.split(';')[0] ?? '');
  }

  get(path: string, headers: Headers = {}): Promise<PageAnswer> {
    return ask(new URL(path, this.url), { headers: { cookie: this.#cookie, ...headers } });
  }

  async json<T>(path: string): Promise<T> {
    return JSON.parse((await this.get(path)).text) as T; // Safe because tests assert on the result.
  }

  give(order: Order | object | null): Promise<PageAnswer> {
    const headers = { cookie: this.#cookie, 'content-type': 'application/json' };
    return ask(new URL('/orders', this.url), {
      method: 'POST',
      headers,
      body: JSON.stringify(order),
    });
  }

  /** Requests the event stream and returns the response, which may be an error. */
  async askToLook(): Promise<IncomingMessage> {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      request(new URL('/events', this.url), { headers: { cookie: this.#cookie } }, resolve)
        .once('error', reject)
        .end();
    });
    this.#ends.push(() => answer.destroy());
    return answer;
  }

  /** Opens the event stream and resolves after the hello message. */
  async look(): Promise<Sight> {
    const answer = await this.askToLook();
    const sight = new Sight(answer);
    await sight.until(() => sight.hello !== undefined);
    return sight;
  }

  /** Opens the event stream and stops reading it. */
  async stare(): Promise<IncomingMessage> {
    const { answer } = await this.look();
    return answer.pause();
  }

  leave(): void {
    for (const end of this.#ends.splice(0)) end();
  }
}

/** Collects the events received on one stream. */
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

  /** Resolves once the condition holds. It is checked after each chunk. */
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
          // Safe because the type field was just checked.
          fact.type === type && isIt(fact as Extract<Fact, { type: Type }>),
      );
    await this.until(() => find() !== undefined);
    const found = find();
    if (found === undefined) throw new Error('the matched event is missing');
    return found;
  }

  #hear(event: string): void {
    const [, name = '', data = ''] = /^event: (\w+)\ndata: (.*)$/.exec(event) ?? [];
    if (name === 'hello') {
      // Safe because the hello message is a JSON object.
      this.hello = JSON.parse(data) as Record<string, unknown>;
      this.hellos++;
    } else if (name === 'facts') {
      // Safe because the server sends this type.
      for (const fact of JSON.parse(data) as Fact[]) this.facts.push(fact);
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
