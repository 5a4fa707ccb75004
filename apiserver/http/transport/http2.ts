// Manages the HTTP/2 connections of clients that select it through ALPN: stream limits, idle
// timeouts, keepalive pings and shutdown. Each stream is handled as an ordinary request. nghttp2
// itself detects floods of resets and header frames and closes the connection.
//
// These connections bypass the HTTP/1.1 server, because Node's combined server lacks its timeouts
// and adds overhead.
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
import type { Clock } from '../../../runtime/time/clock.ts';
import { isNearLimit } from '../../../runtime/metrics/near-limit.ts';
import { destroyOnReset } from '../../../runtime/net/http2-aborted-streams.ts';
import { badRequest } from '../../apimachinery/api-error.ts';
import { maxHeaderCount } from './client-error.ts';
import type { ConnectionLimits } from './connection-limit.ts';
import { DroppedHeaderDetector } from './dropped-headers.ts';
import type { HttpRequest, HttpResponse } from './types.ts';
import { Http2Request, toHttpResponse } from './http2-adapter.ts';
import { bridgeSocket } from './socket-bridge.ts';
import { DeadlineQueue } from '../filters/deadline-queue.ts';

export interface Http2Limits extends ConnectionLimits {
  readonly maxStreamsPerConnection: number;
  /** Returns true for a connection that must close as soon as it has no request. */
  readonly closesWhenIdle: (socket: TLSSocket) => boolean;
  readonly maxHeaderBytes: number;
  readonly idleTimeoutMs: number;
}

const droppedHeaderMessage =
  'a request header has an invalid name or a control character; check the token, the values of --as and --as-group, and any header that you add';

export type RequestListener = (
  request: HttpRequest,
  response: HttpResponse,
  isOverStreamLimit?: boolean,
) => void;

/** The streams beyond `maxStreams` that are left for requests other than watches. */
const maxSpareStreams = 2_000;

/** The flow-control windows for request bodies, per stream and per connection. */
const streamWindowBytes = 256 * 1024;
const connectionWindowBytes = 1024 * 1024;
/** The memory limit per session, including pending output. Above it, new streams are refused. */
const maxSessionMemoryMb = 64;
/**
 * The keepalive ping interval, which is also the ping timeout. It ends the requests of a client
 * that has disappeared without closing its connection.
 */
const pingIntervalMs = 150_000;
/**
 * The burst and rate limits for PING and SETTINGS frames, equal to nghttp2's limits for resets.
 * nghttp2 counts these frames only while their acknowledgements are queued, which does not happen
 * when Node.js reads little at a time.
 */
const maxControlFrameBurst = 1_000;
const maxControlFramesPerSecond = 33;
/** How long a client may take to close the connection after GOAWAY. */
const goAwayGraceMs = 1000;

const ignore = (): void => undefined;

interface Connection {
  readonly session: ServerHttp2Session;
  readonly socket: TLSSocket;
  openStreams: number;
  cancelIdleTimer: () => void;
}

interface RequestHead {
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  /** True if Node.js has dropped one of the headers. */
  readonly isMalformed: boolean;
}

export class Http2Connections {
  readonly #limits: Http2Limits;
  readonly #clock: Clock;
  readonly #onRequest: RequestListener;
  readonly #connections = new Set<Connection>();
  readonly #idleTimers: DeadlineQueue;
  readonly #pingTimers = new DeadlineQueue(pingIntervalMs);
  #openStreams = 0;

  constructor(limits: Http2Limits, clock: Clock, onRequest: RequestListener) {
    this.#limits = limits;
    this.#clock = clock;
    this.#onRequest = onRequest;
    this.#idleTimers = new DeadlineQueue(limits.idleTimeoutMs);
  }

  /** Takes over the server's new connections that negotiate HTTP/2. */
  attach(server: Server): void {
    const http1Listeners = server.listeners('secureConnection');
    server.removeAllListeners('secureConnection');
    server.on('secureConnection', (socket) => {
      if (socket.alpnProtocol === 'h2') this.#accept(socket);
      else for (const listener of http1Listeners) listener.call(server, socket);
    });
  }

  /** Sends GOAWAY on all connections. Each closes when its last stream ends. */
  sendGoAway(): void {
    for (const { session } of this.#connections) session.close();
  }

  destroy(): void {
    for (const { socket } of this.#connections) socket.destroy();
  }

  #accept(socket: TLSSocket): void {
    const { maxStreamsPerConnection: maxConcurrentStreams, maxHeaderBytes } = this.#limits;
    const detector = new DroppedHeaderDetector();
    socket.on('data', (chunk: Buffer) => {
      detector.read(chunk);
    });
    const session = performServerHandshake(bridgeSocket(socket), {
      // Node.js then delivers a header with whitespace around its value, as Go does.
      strictFieldWhitespaceValidation: false,
      maxSessionMemory: maxSessionMemoryMb,
      // Each response has its own Audit-Id, so a table would hold 14 KiB of headers that never recur.
      maxDeflateDynamicTableSize: 0,
      maxHeaderListPairs: maxHeaderCount,
      settings: {
        maxConcurrentStreams,
        maxHeaderListSize: maxHeaderBytes,
        initialWindowSize: streamWindowBytes,
      },
    });
    session.setLocalWindowSize(connectionWindowBytes);
    const connection: Connection = {
      session,
      socket,
      openStreams: 0,
      cancelIdleTimer: () => undefined,
    };
    this.#connections.add(connection);
    this.#startIdleTimer(connection);
    this.#schedulePing(connection);
    this.#limitControlFrames(connection);
    // A protocol error has already closed the connection.
    session.on('error', ignore);
    const onStream = (
      stream: ServerHttp2Stream,
      headers: IncomingHttpHeaders,
      _flags: number,
      rawHeaders: readonly string[],
    ): void => {
      const isMalformed = detector.hasDropped(stream.id ?? 0, rawHeaders);
      this.#serve(connection, stream, { headers, rawHeaders, isMalformed });
    };
    session.on('stream', onStream);
    socket.once('close', () => {
      connection.cancelIdleTimer();
      this.#connections.delete(connection);
    });
  }

  #serve(
    connection: Connection,
    stream: ServerHttp2Stream,
    { headers, rawHeaders, isMalformed }: RequestHead,
  ): void {
    // A client that disconnects mid-request is not a server error.
    stream.on('error', ignore);
    if (stream.destroyed || stream.closed) return;
    const { maxStreams, countExemptStreams, closesWhenIdle, onNear, onReached } = this.#limits;
    const streamCount = this.#openStreams - (countExemptStreams?.() ?? 0);
    const isOverLimit = streamCount >= maxStreams;
    if (isOverLimit) onReached?.('HTTP/2 streams');
    else if (isNearLimit(streamCount, maxStreams)) onNear?.('HTTP/2 streams', maxStreams);
    if (streamCount >= maxStreams + maxSpareStreams) {
      stream.close(constants.NGHTTP2_REFUSED_STREAM);
      return;
    }
    connection.cancelIdleTimer();
    connection.openStreams++;
    this.#openStreams++;
    stream.on('close', () => {
      // Node.js keeps a closed stream until a full garbage collection, but need not keep its request.
      stream.removeAllListeners().on('error', ignore);
      connection.openStreams--;
      this.#openStreams--;
      if (connection.openStreams > 0) return;
      if (closesWhenIdle(connection.socket)) this.#closeGracefully(connection);
      else this.#startIdleTimer(connection);
    });
    destroyOnReset(stream);
    if (!stream.endAfterHeaders) {
      if (headers.expect === '100-continue') stream.additionalHeaders({ ':status': 100 });
      // Tell the client to stop sending a body that was not needed for the response.
      stream.once('finish', () => {
        if (!stream.readableEnded) stream.close();
      });
    }
    if (isMalformed) {
      rejectMalformed(stream);
      return;
    }
    this.#onRequest(
      new Http2Request(stream, headers, rawHeaders, connection.socket),
      toHttpResponse(stream),
      isOverLimit,
    );
  }

  #limitControlFrames({ session, socket }: Connection): void {
    let tokens = maxControlFrameBurst;
    let sinceMs = this.#clock.monotonic();
    const onControlFrame = (): void => {
      const nowMs = this.#clock.monotonic();
      const refill = ((nowMs - sinceMs) * maxControlFramesPerSecond) / 1000;
      tokens = Math.min(maxControlFrameBurst, tokens + refill) - 1;
      sinceMs = nowMs;
      // The socket is destroyed later, because nghttp2 is still dispatching its frames.
      if (tokens < 0) setImmediate(() => socket.destroy());
    };
    session.on('ping', onControlFrame);
    session.on('remoteSettings', onControlFrame);
  }

  #schedulePing(connection: Connection): void {
    const { session, socket } = connection;
    const cancelTimer = this.#pingTimers.add(this.#clock, () => {
      socket.off('close', cancelTimer);
      this.#ping(session, socket, () => {
        this.#schedulePing(connection);
      });
    });
    socket.once('close', cancelTimer);
  }

  #ping(session: ServerHttp2Session, socket: TLSSocket, onAck: () => void): void {
    const cancelTimer = this.#pingTimers.add(this.#clock, () => {
      socket.destroy();
    });
    socket.once('close', cancelTimer);
    if (session.destroyed) return;
    session.ping((error) => {
      if (error !== null) return;
      cancelTimer();
      socket.off('close', cancelTimer);
      onAck();
    });
  }

  #startIdleTimer(connection: Connection): void {
    if (connection.socket.destroyed) return;
    connection.cancelIdleTimer = this.#idleTimers.add(this.#clock, () => {
      this.#closeGracefully(connection);
    });
  }

  #closeGracefully({ session, socket }: Connection): void {
    if (socket.destroyed) return;
    session.close();
    const cancel = this.#clock.after(goAwayGraceMs, () => {
      socket.destroy();
    });
    socket.once('close', cancel);
  }
}

/** RFC 9113, section 8.2.1, makes such a request malformed. */
function rejectMalformed(stream: ServerHttp2Stream): void {
  stream.respond({ ':status': 400, 'content-type': 'application/json' });
  // The response to a HEAD request has already ended.
  if (!stream.writableEnded)
    stream.end(JSON.stringify(badRequest(droppedHeaderMessage).toStatus()));
  stream.resume();
}
