// A console client for tests. It opens the login link, keeps the session cookie, reads the event
// stream and sends control commands.
import { request, type IncomingMessage } from 'node:http';
import type { ConsoleEvent, ControlCommand } from '../../console/events.ts';

export interface ConsoleResponse {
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

  static async login(link: string): Promise<Viewer> {
    const { code, headers, text } = await requestConsole(new URL(link));
    const [cookie = ''] = headers['set-cookie'] ?? [];
    if (code !== 303 || cookie === '') throw new Error(`login failed: ${code} ${text}`);
    return new Viewer(new URL('/', link), cookie.split(';')[0] ?? '');
  }

  get(path: string, headers: Headers = {}): Promise<ConsoleResponse> {
    return requestConsole(new URL(path, this.url), {
      headers: { cookie: this.#cookie, ...headers },
    });
  }

  async json<T>(path: string): Promise<T> {
    return JSON.parse((await this.get(path)).text) as T; // Safe because tests assert on the result.
  }

  sendCommand(command: ControlCommand | object | null): Promise<ConsoleResponse> {
    const headers = { cookie: this.#cookie, 'content-type': 'application/json' };
    return requestConsole(new URL('/commands', this.url), {
      method: 'POST',
      headers,
      body: JSON.stringify(command),
    });
  }

  /** Requests the event stream and returns the response, which may be an error. */
  async requestStream(): Promise<IncomingMessage> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(new URL('/events', this.url), { headers: { cookie: this.#cookie } }, resolve)
        .once('error', reject)
        .end();
    });
    this.#ends.push(() => response.destroy());
    return response;
  }

  /** Opens the event stream and resolves after the hello message. */
  async look(): Promise<ViewerStream> {
    const response = await this.requestStream();
    const stream = new ViewerStream(response);
    await stream.until(() => stream.hello !== undefined);
    return stream;
  }

  /** Opens the event stream and stops reading it. */
  async openPausedStream(): Promise<IncomingMessage> {
    const { response } = await this.look();
    return response.pause();
  }

  disconnect(): void {
    for (const end of this.#ends.splice(0)) end();
  }
}

/** Collects the events received on one stream. */
export class ViewerStream {
  readonly response: IncomingMessage;
  readonly events: ConsoleEvent[] = [];
  hello: Record<string, unknown> | undefined;
  hellos = 0;
  #text = '';
  #waiting: (() => void)[] = [];

  constructor(response: IncomingMessage) {
    this.response = response;
    response.on('error', () => undefined);
    response.setEncoding('utf8').on('data', (text: string) => {
      const events = (this.#text + text).split('\n\n');
      this.#text = events.pop() ?? '';
      for (const event of events) this.#handleMessage(event);
      for (const look of [...this.#waiting]) look();
    });
  }

  /** Resolves once the condition holds. It is checked after each chunk. */
  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (!condition()) return;
        this.#waiting = this.#waiting.filter((each) => each !== check);
        resolve();
      };
      this.#waiting.push(check);
      check();
    });
  }

  async event<Type extends ConsoleEvent['type']>(
    type: Type,
    predicate: (event: Extract<ConsoleEvent, { type: Type }>) => boolean = () => true,
  ): Promise<Extract<ConsoleEvent, { type: Type }>> {
    const find = (): Extract<ConsoleEvent, { type: Type }> | undefined =>
      this.events.find(
        (event): event is Extract<ConsoleEvent, { type: Type }> =>
          // Safe because the type field was just checked.
          event.type === type && predicate(event as Extract<ConsoleEvent, { type: Type }>),
      );
    await this.until(() => find() !== undefined);
    const found = find();
    if (found === undefined) throw new Error('the matched event is missing');
    return found;
  }

  #handleMessage(event: string): void {
    const [, name = '', data = ''] = /^event: (\w+)\ndata: (.*)$/.exec(event) ?? [];
    if (name === 'hello') {
      // Safe because the hello message is a JSON object.
      this.hello = JSON.parse(data) as Record<string, unknown>;
      this.hellos++;
    } else if (name === 'events') {
      // Safe because the server sends this type.
      for (const event of JSON.parse(data) as ConsoleEvent[]) this.events.push(event);
    }
  }
}

export function requestConsole(
  url: URL,
  {
    method = 'GET',
    headers = {},
    body,
  }: { method?: string; headers?: Headers; body?: string } = {},
): Promise<ConsoleResponse> {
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
