// HTTP/2 on the API's port, for clients that choose it while they shake hands (ALPN). Each stream is a request like any other; this
// file keeps the connections: how many streams, how long an idle one stays, how they end. What clients must not do (floods of resets
// and header frames) nghttp2 counts itself, and ends their connection. Read next: http2-adapter.ts.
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
  /** On all connections together: a stream costs memory as a connection of HTTP/1.1 does. */
  readonly streamsMax: number;
  readonly headerBytesMax: number;
  readonly idleTimeoutMs: number;
}

type Begin = (request: HttpRequest, response: HttpResponse) => void;

/** How much of a body may be on its way before it is read: of one stream, and of a connection. */
const streamWindowBytes = 256 * 1024;
const connectionWindowBytes = 1024 * 1024;
/** Of one connection, with what waits to be sent. While it has more, new streams are refused. */
const memoryMbMax = 64;
/**
 * So often a client is asked whether it is there, and so long it may take to say so. Of one that leaves while it sends and is sent
 * something Node may never hear, and its requests would go on for ever.
 */
const pingEveryMs = 150_000;
/**
 * Pings and settings, each to be answered: so many at once, and so many a second, as nghttp2 allows of resets. It counts these only as long
 * as their answers wait, and they do not where Node reads little at a time.
 */
const callsAtOnceMax = 1_000;
const callsPerSecondMax = 33;
/** How long a client may take to close what the server has said goodbye to. */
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

  /** From now on `server` hands over connections whose clients chose HTTP/2. */
  takeFrom(server: Server): void {
    const others = server.listeners('secureConnection');
    server.removeAllListeners('secureConnection');
    server.on('secureConnection', (socket) => {
      if (socket.alpnProtocol === 'h2') this.#accept(socket);
      else for (const listener of others) listener.call(server, socket);
    });
  }

  /** No new requests; a connection ends with its last stream. */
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
    // A client that breaks the protocol has lost its connection already.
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
    // A client that leaves in the middle is no failure of ours.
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
      // The client may stop sending a body that the answer has not waited for.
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
      // Not at once: Node 20 loops for ever in a session that ends while it hands out what it has read.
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
