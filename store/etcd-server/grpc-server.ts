// Serves the method handlers with grpc-js. One server takes the connections of all listeners.
import type { Http2Server } from 'node:http2';
import type { Socket } from 'node:net';
import { Server, ServerCredentials, status as grpcStatus } from '@grpc/grpc-js';
import type {
  sendUnaryData,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
} from '@grpc/grpc-js';
import type { Clock } from '../../runtime/clock.js';
import { StoreError } from '../errors.js';
import type { MemberApi } from '../member-api.js';
import {
  statusCode,
  type StreamListener,
  type ResponseStream,
  type MethodHandler,
} from './handler-types.js';
import { checkCall, GrpcCall, readRequest, toGrpcStatus, InvalidRequest } from './grpc-call.js';
import { LeaderGuard } from './require-leader.js';
import { countHandled, type EtcdMetrics } from './metrics.js';
import { schema, type RpcMethodDescriptor } from './schema.js';
import { routeStreams } from './grpc-http-mux.js';

export interface GrpcOptions {
  readonly node: MemberApi;
  readonly clock: Clock;
  readonly metrics: EtcdMetrics;
  readonly electionMs: number;
  /** The maximum size of a gRPC message, which is the request limit plus 512 KiB. */
  readonly maxReceiveBytes: number;
  /** The maximum number of concurrent streams per connection. */
  readonly maxStreams: number;
  /** A stream is canceled if the client reads nothing of a response for this long. */
  readonly slowReaderTimeoutMs: number;
  /** If true, the CN of the client certificate is the user. */
  readonly usesCommonName: boolean;
  /** Serves requests that are not gRPC. */
  readonly plain: Http2Server;
  /** Called with unexpected errors. */
  readonly report: (error: unknown) => void;
}

/**
 * Above this multiple of the limit, grpc-js rejects a message without reading it. Smaller oversized
 * messages get etcd's error message.
 */
const hardLimitFactor = 4;
/** The server pings after two idle hours and expects an acknowledgment within 20 s. */
const keepaliveTimeMs = 2 * 60 * 60 * 1000;
const keepaliveTimeoutMs = 20_000;
/** Only one message of this size is buffered per stream. grpc-js would buffer 16 of any size. */
const largeMessageBytes = 64 * 1024;

type Send = sendUnaryData<unknown>;
type Stream = ServerDuplexStream<unknown, unknown>;

export class GrpcServer {
  readonly #options: GrpcOptions;
  readonly #server: Server;
  readonly #inject: (socket: Socket) => void;
  readonly #guard: LeaderGuard;
  /** One callback per open stream, which ends that stream. */
  readonly #open = new Set<(error: StoreError) => void>();

  constructor(handlers: readonly MethodHandler[], options: GrpcOptions) {
    this.#options = options;
    this.#guard = new LeaderGuard(options.node, options.clock, options.electionMs);
    this.#server = new Server({
      'grpc.max_receive_message_length': options.maxReceiveBytes * hardLimitFactor,
      'grpc.max_send_message_length': -1,
      'grpc.max_concurrent_streams': options.maxStreams,
      'grpc.keepalive_time_ms': keepaliveTimeMs,
      'grpc.keepalive_timeout_ms': keepaliveTimeoutMs,
      'grpc.enable_channelz': 0,
    });
    const paths = new Set(handlers.map(({ method }) => method.path));
    for (const entry of handlers) this.#register(entry);
    for (const entry of schema.methods.values())
      if (!paths.has(entry.path)) this.#registerUnknown(entry);
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    routeStreams(this.#server, options.plain, options.slowReaderTimeoutMs);
    this.#inject = (socket) => {
      injector.injectConnection(socket);
    };
  }

  /** Takes over an HTTP/2 connection. Any bytes already read must have been unshifted. */
  accept(socket: Socket): void {
    this.#inject(socket);
  }

  /**
   * Ends all streams with `stopped`, waits up to `graceMs` for running calls, then cancels them.
   */
  async close(graceMs: number): Promise<void> {
    this.#guard.close();
    for (const end of [...this.#open]) end(new StoreError('stopped'));
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.after(graceMs, resolve);
      this.#server.tryShutdown(() => {
        cancel();
        resolve();
      });
    });
    this.#server.forceShutdown();
  }

  #register(entry: MethodHandler): void {
    const { method } = entry;
    const { metrics, maxReceiveBytes } = this.#options;
    const decode = (bytes: Buffer): unknown => {
      metrics.receivedBytes += bytes.length;
      return readRequest(method.request, bytes, maxReceiveBytes);
    };
    const encode = (message: unknown): Buffer => {
      const bytes = Buffer.isBuffer(message)
        ? message
        : // Safe because handlers return the method's response type.
          method.response.encode(message as Record<string, never>);
      metrics.sentBytes += bytes.length;
      return bytes;
    };
    if (entry.type === 'unary') {
      this.#server.register(method.path, this.#unary(entry), encode, decode, 'unary');
    } else if (method.requestStream) {
      const bidi = (raw: Stream): void => {
        this.#runBidi(entry, raw);
      };
      this.#server.register(method.path, bidi, encode, decode, 'bidi');
    } else {
      const serverStream = (raw: ServerWritableStream<unknown, unknown>): void => {
        this.#runServerStream(entry, raw);
      };
      this.#server.register(method.path, serverStream, encode, decode, 'serverStream');
    }
  }

  /** Responds with the message that clients match on when they probe for newer methods. */
  #registerUnknown({ path, name, service }: RpcMethodDescriptor): void {
    const none = (): Buffer => Buffer.alloc(0);
    const details = `unknown method ${name} for service ${service}`;
    const reply = (_: unknown, send: Send): void => {
      send({ code: grpcStatus.UNIMPLEMENTED, details });
    };
    this.#server.register(path, reply, none, none, 'unary');
  }

  #unary(entry: MethodHandler & { type: 'unary' }) {
    const { node, metrics, usesCommonName, report } = this.#options;
    const { path } = entry.method;
    const counts = metrics.of(entry.method);
    return (raw: ServerUnaryCall<unknown, unknown>, send: Send): void => {
      counts.started++;
      counts.received++;
      const fail = (error: unknown): void => {
        const status = toGrpcStatus(error, report);
        countHandled(counts, status.code);
        send(status);
      };
      const { request, metadata } = raw;
      if (request instanceof InvalidRequest) {
        fail(request.error);
        return;
      }
      const rejection = checkCall(node, path, metadata, request);
      if (rejection) {
        fail(rejection);
        return;
      }
      entry.handle(request, new GrpcCall(raw, node, usesCommonName)).then((reply) => {
        counts.sent++;
        countHandled(counts, statusCode.ok);
        send(null, reply);
      }, fail);
    };
  }

  #runBidi(entry: MethodHandler & { type: 'stream' }, raw: Stream): void {
    const stream = this.#openStream(entry, raw);
    if (!stream) return;
    const { incoming, fail, count } = stream;
    raw.on('data', (request: unknown) => {
      if (request instanceof InvalidRequest) {
        fail(request.error);
        return;
      }
      count();
      const done = incoming.message(request);
      if (!done) return;
      raw.pause();
      done.then(() => {
        // Applies backpressure. A client that never reads could otherwise queue unlimited
        // responses.
        if (raw.writableNeedDrain) raw.once('drain', () => raw.resume());
        else raw.resume();
      }, fail);
    });
    raw.on('end', () => {
      incoming.halfClosed?.();
    });
  }

  #runServerStream(
    entry: MethodHandler & { type: 'stream' },
    raw: ServerWritableStream<unknown, unknown>,
  ): void {
    const stream = this.#openStream(entry, raw);
    if (!stream) return;
    const { incoming, fail, count } = stream;
    const { request } = raw;
    if (request instanceof InvalidRequest) {
      fail(request.error);
      return;
    }
    count();
    incoming.message(request)?.catch(fail);
    incoming.halfClosed?.();
  }

  /** Connects a stream to its handler. Returns undefined if the call was rejected. */
  #openStream(
    entry: MethodHandler & { type: 'stream' },
    raw: Stream | ServerWritableStream<unknown, unknown>,
  ): OpenStream | undefined {
    const { node, metrics, usesCommonName, report } = this.#options;
    const counts = metrics.of(entry.method);
    counts.started++;
    let isEnded = false;
    const end = (error?: unknown): void => {
      if (isEnded) return;
      isEnded = true;
      const status = error === undefined ? undefined : toGrpcStatus(error, report);
      countHandled(counts, status?.code ?? statusCode.ok);
      if (status) raw.emit('error', status);
      else raw.end();
    };
    const rejection = checkCall(node, entry.method.path, raw.metadata, undefined);
    if (rejection) {
      end(rejection);
      return undefined;
    }
    let pendingLargeWrites = 0;
    const drained = (): void => {
      if (pendingLargeWrites === 0 && !isEnded) incoming.drained?.();
    };
    const out: ResponseStream<unknown> = {
      send(message) {
        if (isEnded) return true;
        counts.sent++;
        if (!Buffer.isBuffer(message) || message.length < largeMessageBytes)
          return raw.write(message);
        pendingLargeWrites++;
        raw.write(message, () => {
          pendingLargeWrites--;
          drained();
        });
        return false;
      },
      end,
    };
    const call = new GrpcCall(raw, node, usesCommonName);
    const incoming = entry.handle(call, out);
    const unregister = call.needsLeader ? this.#guard.add(end) : () => undefined;
    this.#open.add(end);
    raw.on('drain', drained);
    let isClosed = false;
    const close = (): void => {
      if (isClosed) return;
      isClosed = true;
      if (!isEnded) countHandled(counts, statusCode.cancelled);
      isEnded = true;
      unregister();
      this.#open.delete(end);
      incoming.closed?.();
    };
    for (const event of ['cancelled', 'finish', 'close']) raw.once(event, close);
    return { incoming, fail: end, count: () => counts.received++ };
  }
}

interface OpenStream {
  readonly incoming: StreamListener<unknown>;
  readonly fail: (error: unknown) => void;
  /** Counts a received message. */
  readonly count: () => void;
}
