// An HTTP/1.1 connection, for an http:// server or a proxy that does not offer HTTP/2. The protocol
// has no pings, so TCP keepalive detects a host that has vanished, but not a frozen process.
import { Agent, request, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import {
  connectionLostError,
  hasTimedOut,
  isReset,
  type Connection,
  type ConnectionDeps,
  type ConnectionRequest,
  type ConnectionResponse,
} from './connection.ts';

/** As in client-go. A NAT or a load balancer forgets an idle connection without telling either end. */
const idleTimeoutMs = 90_000;

export class Http1Connection implements Connection {
  readonly #socket: Socket;
  readonly #deps: ConnectionDeps;
  /** An agent for this socket alone. It parks the socket between two requests. */
  readonly #agent = new Agent({ keepAlive: true });
  #isIdle = true;
  #isRetired = false;
  #cancelIdleTimeout: () => void = () => undefined;

  constructor(socket: Socket, deps: ConnectionDeps) {
    this.#socket = socket;
    this.#deps = deps;
    this.#agent.createConnection = () => socket.ref();
    socket.on('free', () => {
      this.#becomeIdle();
    });
    socket.once('close', () => {
      this.#cancelIdleTimeout();
    });
    this.#becomeIdle();
  }

  get isAvailable(): boolean {
    return this.#isIdle && this.#socket.writable;
  }

  request({ method, path, headers, body, signal }: ConnectionRequest): Promise<ConnectionResponse> {
    this.#isIdle = false;
    this.#cancelIdleTimeout();
    const withHost = { Host: this.#deps.url.host, ...headers };
    return new Promise((resolve, reject) => {
      const outgoing = request(
        { agent: this.#agent, method, path, headers: withHost, signal },
        (response) => {
          const { statusCode: code = 0, rawHeaders } = response;
          resolve({ code, rawHeaders, body: this.#read(response, signal) });
        },
      );
      outgoing.on('error', (error) => {
        if (hasTimedOut(signal) && !this.#isRetired) this.#deps.onTimeout();
        reject(this.#explain(error, signal));
      });
      outgoing.end(body);
    });
  }

  retire(): void {
    this.#isRetired = true;
    if (this.#isIdle) this.close();
  }

  close(): void {
    this.#socket.destroy();
  }

  #becomeIdle(): void {
    this.#isIdle = true;
    this.#socket.unref();
    if (this.#isRetired) this.close();
    if (this.#socket.destroyed) return;
    this.#cancelIdleTimeout = this.#deps.timer.after(idleTimeoutMs, () => {
      this.close();
    });
  }

  async *#read(response: IncomingMessage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      yield* response;
    } catch (error) {
      // Safe because a stream fails with an Error.
      throw this.#explain(error as Error, signal);
    }
  }

  #explain(error: Error, signal: AbortSignal): Error {
    return isReset(error) && !signal.aborted ? connectionLostError(this.#deps.url, error) : error;
  }
}
