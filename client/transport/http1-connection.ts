// An HTTP/1.1 connection, for an http:// server or a proxy that does not offer HTTP/2. The protocol
// has no pings, so TCP keepalive detects a host that has vanished, but not a frozen process.
import { Agent, request, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { connectionLostError, type Connection, type ConnectionRequest } from './connection.js';
import type { HttpResponse } from './transport.js';

export class Http1Connection implements Connection {
  readonly #socket: Socket;
  readonly #url: URL;
  /** An agent for this socket alone. It parks the socket between two requests. */
  readonly #agent = new Agent({ keepAlive: true });
  #isIdle = true;

  constructor(socket: Socket, url: URL) {
    this.#socket = socket;
    this.#url = url;
    this.#agent.createConnection = () => socket;
    socket.on('free', () => {
      this.#isIdle = true;
    });
  }

  get isAvailable(): boolean {
    return this.#isIdle && this.#socket.writable;
  }

  request({ method, path, headers, body, signal }: ConnectionRequest): Promise<HttpResponse> {
    this.#isIdle = false;
    return new Promise((resolve, reject) => {
      const outgoing = request(
        { agent: this.#agent, method, path, headers: { Host: this.#url.host, ...headers }, signal },
        (response) => {
          const warnings = response.headersDistinct['warning'] ?? [];
          resolve({ code: response.statusCode ?? 0, warnings, body: this.#read(response, signal) });
        },
      );
      outgoing.on('error', (error) => {
        reject(this.#explain(error, signal));
      });
      outgoing.end(body);
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  async *#read(response: IncomingMessage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      yield* response;
    } catch (error) {
      // Safe because a stream fails with an Error.
      throw this.#explain(error as Error, signal);
    }
  }

  /** Node.js says only "aborted" or "socket hang up" when the server closes the connection. */
  #explain(error: NodeJS.ErrnoException, signal: AbortSignal): Error {
    const isLost = error.code === 'ECONNRESET' && !signal.aborted;
    return isLost ? connectionLostError(this.#url, error) : error;
  }
}
