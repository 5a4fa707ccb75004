// The connections of one client certificate. A request uses any that has capacity, or opens one.
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { SharedTask } from '../shared-task.ts';
import {
  connectionLostError,
  RequestRefusedError,
  type Connection,
  type ConnectionRequest,
  type ConnectionResponse,
} from './connection.ts';
import { dial, type DialOptions } from './dial.ts';
import { Http1Connection } from './http1-connection.ts';
import { Http2Connection } from './http2-connection.ts';

/** A server refuses the requests that crossed its GOAWAY frame. */
const maxAttempts = 3;

export class ConnectionPool {
  readonly #options: DialOptions;
  readonly #connections = new Set<Connection>();
  /** One HTTP/2 connection serves all the requests that wait for it. */
  readonly #sharedDial = new SharedTask((signal) => this.#connect(signal));
  /** The result of the last handshake. Each HTTP/1.1 request opens its own connection. */
  #expectsHttp2: boolean;

  constructor(options: DialOptions) {
    this.#options = options;
    this.#expectsHttp2 = options.tls !== undefined;
  }

  async request(request: ConnectionRequest): Promise<ConnectionResponse> {
    const { signal } = request;
    for (let attempt = 1; ; attempt++) {
      let connection = this.#findAvailable();
      while (connection === undefined) {
        await (this.#expectsHttp2 ? this.#sharedDial.join(signal) : this.#connect(signal));
        connection = this.#findAvailable();
      }
      try {
        // Nothing is awaited between the choice and the request, or others could take the capacity.
        return await connection.request(request);
      } catch (error) {
        if (!(error instanceof RequestRefusedError) || attempt === maxAttempts) throw error;
      }
    }
  }

  /** Later requests get new connections. The running ones, such as watches, go on. */
  readonly retireConnections = (): void => {
    for (const connection of this.#connections) connection.retire();
  };

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #findAvailable(): Connection | undefined {
    for (const connection of this.#connections) if (connection.isAvailable) return connection;
    return undefined;
  }

  async #connect(signal: AbortSignal): Promise<void> {
    const socket = await dial(this.#options, signal);
    const connection = await this.#startHttp(socket, signal);
    // Without this check, a server that accepts no request would be dialed in a loop.
    if (!connection.isAvailable) {
      connection.close();
      throw connectionLostError(this.#options.server.url);
    }
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
  }

  #startHttp(socket: Socket, signal: AbortSignal): Promise<Connection> | Connection {
    const { server, timer } = this.#options;
    // A proxy or a NAT that has stalled one connection has probably stalled all of them.
    const deps = { url: server.url, timer, onTimeout: this.retireConnections };
    this.#expectsHttp2 = socket instanceof TLSSocket && socket.alpnProtocol === 'h2';
    return this.#expectsHttp2
      ? Http2Connection.open(socket, deps, signal)
      : new Http1Connection(socket, deps);
  }
}
