// Manages the HTTP/2 connections of clients that select it through ALPN: stream limits, idle
// timeouts, keepalive pings and shutdown. Each stream is handled as an ordinary request. nghttp2
// itself detects floods of resets and header frames and closes the connection.
import {
  constants,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { IncomingHttpHeaders } from 'node:http';
import type { Server } from 'node:https';
import { setImmediate } from 'node:timers';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../../store/index.js';
import { headersMax } from './client-error.js';
import type { HttpRequest, HttpResponse } from './types.js';
import { Http2Request, responseOf } from './http2-adapter.js';
import { DeadlineQueue } from '../filters/deadline-queue.js';

export interface Http2Limits {
  readonly streamsPerConnectionMax: number;
  /**
   * The limit across all connections. A stream costs memory just as an HTTP/1.1 connection does.
   */
  readonly streamsMax: number;
  readonly headerBytesMax: number;
  readonly idleTimeoutMs: number;
}

type Begin = (request: HttpRequest, response: HttpResponse) => void;

/** The flow-control windows for request bodies, per stream and per connection. */
const streamWindowBytes = 256 * 1024;
const connectionWindowBytes = 1024 * 1024;
/** The memory limit per session, including pending output. Above it, new streams are refused. */
const memoryMbMax = 64;
/**
 * The keepalive ping interval, which is also the ping timeout. Node.js may never notice a client
 * that disappears during a two-way transfer, and its requests would then run forever.
 */
const pingEveryMs = 150_000;
/**
 * The burst and rate limits for PING and SETTINGS frames, equal to nghttp2's limits for resets.
 * nghttp2 counts these frames only while their acknowledgements are queued, which does not happen
 * when Node.js reads little at a time.
 */
const callsAtOnceMax = 1_000;
const callsPerSecondMax = 33;
/** How long a client may take to close the connection after GOAWAY. */
const goodbyeMs = 1000;

interface Connection {
  readonly session: ServerHttp2Session;
  readonly socket: TLSSocket;
  open: number;
  stopIdle: () => void;
}

export class Http2Connections {
  readonly #limits: Http2Limits;
  readonly #clock: Clock;
  readonly #begin: Begin;
  readonly #connections = new Set<Connection>();
  readonly #idle: DeadlineQueue;
  readonly #pings = new DeadlineQueue(pingEveryMs);
  #open = 0;

  constructor(limits: Http2Limits, clock: Clock, begin: Begin) {
    this.#limits = limits;
    this.#clock = clock;
    this.#begin = begin;
    this.#idle = new DeadlineQueue(limits.idleTimeoutMs);
  }

  /** Takes over the server's new connections that negotiate HTTP/2. */
  takeFrom(server: Server): void {
    const others = server.listeners('secureConnection');
    server.removeAllListeners('secureConnection');
    server.on('secureConnection', (socket) => {
      if (socket.alpnProtocol === 'h2') this.#accept(socket);
      else for (const listener of others) listener.call(server, socket);
    });
  }

  /** Sends GOAWAY on all connections. Each closes when its last stream ends. */
  sayGoodbye(): void {
    for (const { session } of this.#connections) session.close();
  }

  destroy(): void {
    for (const { socket } of this.#connections) socket.destroy();
  }

  #accept(socket: TLSSocket): void {
    const { streamsPerConnectionMax: maxConcurrentStreams, headerBytesMax } = this.#limits;
    const session = performServerHandshake(socket, {
      maxSessionMemory: memoryMbMax,
      maxHeaderListPairs: headersMax,
      settings: {
        maxConcurrentStreams,
        maxHeaderListSize: headerBytesMax,
        initialWindowSize: streamWindowBytes,
      },
    });
    session.setLocalWindowSize(connectionWindowBytes);
    const connection: Connection = { session, socket, open: 0, stopIdle: () => undefined };
    this.#connections.add(connection);
    this.#rest(connection);
    this.#pingLater(connection);
    this.#limitCalls(connection);
    // A protocol error has already closed the connection.
    session.on('error', () => undefined);
    const serve = (
      stream: ServerHttp2Stream,
      headers: IncomingHttpHeaders,
      _flags: number,
      sent: readonly string[],
    ): void => {
      this.#serve(connection, stream, headers, sent);
    };
    session.on('stream', serve);
    socket.once('close', () => {
      connection.stopIdle();
      this.#connections.delete(connection);
    });
  }

  #serve(
    connection: Connection,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    sent: readonly string[],
  ): void {
    // A client that disconnects mid-request is not a server error.
    stream.on('error', () => undefined);
    if (stream.destroyed || stream.closed) return;
    if (this.#open >= this.#limits.streamsMax) {
      stream.close(constants.NGHTTP2_REFUSED_STREAM);
      return;
    }
    connection.stopIdle();
    connection.open++;
    this.#open++;
    stream.once('close', () => {
      connection.open--;
      this.#open--;
      if (connection.open === 0) this.#rest(connection);
    });
    if (!stream.endAfterHeaders) {
      if (headers.expect === '100-continue') stream.additionalHeaders({ ':status': 100 });
      // Tell the client to stop sending a body that was not needed for the response.
      stream.once('finish', () => {
        if (!stream.readableEnded) stream.close();
      });
    }
    this.#begin(new Http2Request(stream, headers, sent, connection.socket), responseOf(stream));
  }

  #limitCalls({ session, socket }: Connection): void {
    let left = callsAtOnceMax;
    let sinceMs = this.#clock.monotonic();
    const count = (): void => {
      const nowMs = this.#clock.monotonic();
      left = Math.min(callsAtOnceMax, left + ((nowMs - sinceMs) * callsPerSecondMax) / 1000) - 1;
      sinceMs = nowMs;
      // Defer, because Node.js 20 loops forever if a session is destroyed while it is dispatching
      // frames.
      if (left < 0) setImmediate(() => socket.destroy());
    };
    session.on('ping', count);
    session.on('remoteSettings', count);
  }

  #pingLater(connection: Connection): void {
    const { session, socket } = connection;
    const stop = this.#pings.add(this.#clock, () => {
      socket.off('close', stop);
      this.#ping(session, socket, () => {
        this.#pingLater(connection);
      });
    });
    socket.once('close', stop);
  }

  #ping(session: ServerHttp2Session, socket: TLSSocket, isThere: () => void): void {
    const stop = this.#pings.add(this.#clock, () => {
      socket.destroy();
    });
    socket.once('close', stop);
    if (session.destroyed) return;
    session.ping((error) => {
      if (error !== null) return;
      stop();
      socket.off('close', stop);
      isThere();
    });
  }

  #rest(connection: Connection): void {
    if (connection.socket.destroyed) return;
    connection.stopIdle = this.#idle.add(this.#clock, () => {
      const { session, socket } = connection;
      session.close();
      const cancel = this.#clock.after(goodbyeMs, () => {
        socket.destroy();
      });
      socket.once('close', cancel);
    });
  }
}
