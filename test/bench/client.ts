// The load generator. It speaks HTTP/1.1 directly on TLS sockets, because it shares the CPU with
// the server and node:https would cost as much per request as the fastest cases do.
import { once } from 'node:events';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';

export interface Request {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: string | object;
  /** Default: application/json. */
  readonly contentType?: string;
  readonly accept?: string;
  /** The bearer token. Default: that of the administrator. */
  readonly token?: string;
  /** Any other status is an error. Default: 201 for POST and 200 otherwise. */
  readonly status?: number;
}

type BodyListener = (bytes: Buffer) => void;

interface Exchange {
  readonly onHeaders: (status: number) => void;
  readonly onBody: BodyListener;
  readonly onEnd: () => void;
  readonly onError: (error: Error) => void;
}

/** Each token is also the name of its user. Only the administrator is in system:masters. */
export const tokens = { admin: 'admin', user: 'user' };

/** Longer than the default --request-timeout, so that a stuck server fails the run. */
const idleTimeoutMs = 120_000;
const empty = Buffer.alloc(0);

/** Runs `task` for each index below `count`, `concurrency` at a time. */
export async function repeat(
  count: number,
  concurrency: number,
  task: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await task(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

function formatRequest(request: Request): string {
  const { method, path, body, accept = 'application/json', token = tokens.admin } = request;
  const head = `${method} ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer ${token}\r\nAccept: ${accept}\r\n`;
  if (body === undefined) return `${head}\r\n`;
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const type = request.contentType ?? 'application/json';
  return `${head}Content-Type: ${type}\r\nContent-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`;
}

/** A keep-alive connection that carries one request at a time. */
class Connection {
  readonly socket: TLSSocket;
  #exchange: Exchange | undefined;
  #state: 'headers' | 'body' | 'chunk-size' | 'chunk' | 'chunk-end' | 'trailer' = 'headers';
  #remainingBytes = 0;
  #unparsed: Buffer = empty;

  constructor(socket: TLSSocket) {
    this.socket = socket.setNoDelay();
    socket.on('data', (bytes: Buffer) => {
      this.#unparsed = this.#unparsed.length === 0 ? bytes : Buffer.concat([this.#unparsed, bytes]);
      while (this.#unparsed.length > 0 && this.#parseNext());
    });
    socket.setTimeout(idleTimeoutMs, () => socket.destroy(new Error('the server is silent')));
    socket.on('error', (error: Error) => this.#exchange?.onError(error));
    socket.on('close', () => this.#exchange?.onError(new Error('the connection was closed')));
  }

  send(request: Request, exchange: Exchange): void {
    this.#exchange = exchange;
    this.socket.write(formatRequest(request));
  }

  /** Returns false if more input is needed. */
  #parseNext(): boolean {
    if (this.#state === 'body' || this.#state === 'chunk') {
      const bytes = this.#unparsed.subarray(0, this.#remainingBytes);
      this.#unparsed = this.#unparsed.subarray(bytes.length);
      this.#remainingBytes -= bytes.length;
      this.#exchange?.onBody(bytes);
      if (this.#remainingBytes > 0) return false;
      if (this.#state === 'body') this.#end();
      else this.#state = 'chunk-end';
      return true;
    }
    const text = this.#readUntil(this.#state === 'headers' ? '\r\n\r\n' : '\r\n');
    if (text === undefined) return false;
    if (this.#state === 'headers') this.#parseHeaders(text);
    else if (this.#state === 'chunk-end') this.#state = 'chunk-size';
    else if (this.#state === 'trailer') this.#end();
    else {
      this.#remainingBytes = parseInt(text, 16);
      this.#state = this.#remainingBytes === 0 ? 'trailer' : 'chunk';
    }
    return true;
  }

  #readUntil(delimiter: string): string | undefined {
    const end = this.#unparsed.indexOf(delimiter);
    if (end < 0) return undefined;
    const text = this.#unparsed.toString('latin1', 0, end);
    this.#unparsed = this.#unparsed.subarray(end + delimiter.length);
    return text;
  }

  #parseHeaders(text: string): void {
    this.#exchange?.onHeaders(Number(text.split(' ', 2)[1]));
    const length = /\ncontent-length: (\d+)/i.exec(text)?.[1];
    this.#remainingBytes = Number(length ?? 0);
    this.#state = length === undefined ? 'chunk-size' : 'body';
    if (length === '0') this.#end();
  }

  #end(): void {
    const exchange = this.#exchange;
    this.#exchange = undefined;
    this.#state = 'headers';
    exchange?.onEnd();
  }
}

export class Client {
  readonly #ports: readonly number[];
  readonly #secureContext: SecureContext;
  readonly #all = new Set<Connection>();
  readonly #idle: Connection[] = [];
  #connectionCount = 0;

  /** Connections alternate between the ports. */
  constructor(ports: readonly number[], ca: string) {
    this.#ports = ports;
    this.#secureContext = createSecureContext({ ca });
  }

  /** Resolves with the chunks of the response body. Rejects if the status is unexpected. */
  async send(request: Request): Promise<Buffer[]> {
    const connection = this.#takeIdle() ?? (await this.#connect());
    const chunks: Buffer[] = [];
    let status = 0;
    await new Promise<void>((onEnd, onError) => {
      const onHeaders = (received: number) => (status = received);
      connection.send(request, { onHeaders, onBody: (b) => chunks.push(b), onEnd, onError });
    });
    this.#idle.push(connection);
    if (status === (request.status ?? (request.method === 'POST' ? 201 : 200))) return chunks;
    const body = Buffer.concat(chunks).toString().slice(0, 1000);
    throw new Error(`${request.method} ${request.path} returned ${status}: ${body}`);
  }

  async getText(path: string): Promise<string> {
    return Buffer.concat(await this.send({ method: 'GET', path, accept: '*/*' })).toString();
  }

  /** Returns the value of a metric that has no labels. */
  async getMetric(name: string): Promise<number> {
    const value = new RegExp(`^${name} (.+)`, 'm').exec(await this.getText('/metrics'))?.[1];
    if (value === undefined) throw new Error(`the server has no metric ${name}`);
    return Number(value);
  }

  /** Sends `count` requests, `concurrency` at a time. */
  async sendAll(count: number, build: (index: number) => Request, concurrency = 32): Promise<void> {
    await repeat(count, concurrency, (index) => this.send(build(index)));
  }

  /**
   * Opens a JSON watch on its own connection, and resolves when the server has accepted it. `path`
   * must have a resourceVersion parameter. `received` resolves after `count` events.
   */
  async watch(path: string, count: number): Promise<{ readonly received: Promise<void> }> {
    const connection = await this.#connect();
    const lastChunks: Buffer[] = [];
    let remaining = count;
    let ended!: Promise<void>;
    const status = await new Promise<number>((onHeaders, onEarlyError) => {
      ended = new Promise((onEnd, onError) => {
        const onBody = (bytes: Buffer): void => {
          if (lastChunks.push(bytes) > 16) lastChunks.shift();
          for (let at = bytes.indexOf(10); at >= 0; at = bytes.indexOf(10, at + 1)) remaining--;
          if (remaining <= 0) onEnd();
        };
        connection.send({ method: 'GET', path }, { onHeaders, onBody, onEnd, onError });
      });
      ended.catch(onEarlyError).finally(() => connection.socket.destroy());
    });
    if (status !== 200) throw new Error(`GET ${path} returned ${status}`);
    // kube-apiserver ends a watch that falls behind, and expects the client to resume it.
    const resume = async (): Promise<void> => {
      const tail = Buffer.concat(lastChunks).toString();
      if (tail.includes('{"type":"ERROR"')) throw new Error(`${path}: ${tail.slice(-500)}`);
      if (remaining <= 0) return;
      const version = [...tail.matchAll(/"resourceVersion":"(\d+)"/g)].at(-1)?.[1];
      const next = version ? path.replace(/(?<=resourceVersion=)\d+/, version) : path;
      const { received } = await this.watch(next, remaining);
      await received;
    };
    return { received: ended.then(resume) };
  }

  close(): void {
    for (const { socket } of this.#all) socket.destroy();
  }

  #takeIdle(): Connection | undefined {
    while (this.#idle.at(-1)?.socket.destroyed) this.#idle.pop();
    return this.#idle.pop();
  }

  async #connect(): Promise<Connection> {
    const port = this.#ports[this.#connectionCount++ % this.#ports.length]!;
    const socket = connect(port, '127.0.0.1', { secureContext: this.#secureContext });
    const connection = new Connection(socket);
    this.#all.add(connection);
    socket.once('close', () => this.#all.delete(connection));
    await once(socket, 'secureConnect');
    return connection;
  }
}
