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
import type { StoreNode } from '../member-api.js';
import { statusCode, type Incoming, type Outgoing, type Served } from './handler-types.js';
import { checkCall, GrpcCall, readRequest, statusOf, Unreadable } from './grpc-call.js';
import { LeaderGuard } from './require-leader.js';
import { countHandled, type EtcdMetrics } from './metrics.js';
import { schema, type MethodRow } from './schema.js';
import { splitStreams } from './grpc-http-mux.js';

export interface GrpcOptions {
  readonly node: StoreNode;
  readonly clock: Clock;
  readonly metrics: EtcdMetrics;
  readonly electionMs: number;
  /** The maximum size of a gRPC message, which is the request limit plus 512 KiB. */
  readonly receiveBytesMax: number;
  /** The maximum number of concurrent streams per connection. */
  readonly streamsMax: number;
  /** A stream is canceled if the client reads nothing of a response for this long. */
  readonly unreadMs: number;
  /** If true, the CN of the client certificate is the user. */
  readonly takesCommonName: boolean;
  /** Serves requests that are not gRPC. */
  readonly plain: Http2Server;
  /** Called with unexpected errors. */
  readonly report: (error: unknown) => void;
}

/**
 * Above this multiple of the limit, grpc-js rejects a message without reading it. Smaller oversized
 * messages get etcd's error message.
 */
const hardBytesFactor = 4;
/** The server pings after two idle hours and expects an acknowledgment within 20 s. */
const keepaliveTimeMs = 2 * 60 * 60 * 1000;
const keepaliveTimeoutMs = 20_000;
/** Only one message of this size is buffered per stream. grpc-js would buffer 16 of any size. */
const longBytes = 64 * 1024;

type Send = sendUnaryData<unknown>;
type Stream = ServerDuplexStream<unknown, unknown>;

export class GrpcServer {
  readonly #options: GrpcOptions;
  readonly #server: Server;
  readonly #inject: (socket: Socket) => void;
  readonly #guard: LeaderGuard;
  /** One callback per open stream, which ends that stream. */
  readonly #open = new Set<(error: StoreError) => void>();

  constructor(served: readonly Served[], options: GrpcOptions) {
    this.#options = options;
    this.#guard = new LeaderGuard(options.node, options.clock, options.electionMs);
    this.#server = new Server({
      'grpc.max_receive_message_length': options.receiveBytesMax * hardBytesFactor,
      'grpc.max_send_message_length': -1,
      'grpc.max_concurrent_streams': options.streamsMax,
      'grpc.keepalive_time_ms': keepaliveTimeMs,
      'grpc.keepalive_timeout_ms': keepaliveTimeoutMs,
      'grpc.enable_channelz': 0,
    });
    const paths = new Set(served.map(({ method }) => method.path));
    for (const row of served) this.#register(row);
    for (const row of schema.methods.values()) if (!paths.has(row.path)) this.#registerUnknown(row);
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    splitStreams(this.#server, options.plain, options.unreadMs);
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

  #register(row: Served): void {
    const { method } = row;
    const { metrics, receiveBytesMax } = this.#options;
    const decode = (bytes: Buffer): unknown => {
      metrics.receivedBytes += bytes.length;
      return readRequest(method.request, bytes, receiveBytesMax);
    };
    const encode = (message: unknown): Buffer => {
      const bytes = Buffer.isBuffer(message)
        ? message
        : // Safe because handlers return the method's response type.
          method.response.encode(message as Record<string, never>);
      metrics.sentBytes += bytes.length;
      return bytes;
    };
    if (row.type === 'unary') {
      this.#server.register(method.path, this.#unary(row), encode, decode, 'unary');
    } else if (method.requestStream) {
      const bidi = (raw: Stream): void => {
        this.#runBidi(row, raw);
      };
      this.#server.register(method.path, bidi, encode, decode, 'bidi');
    } else {
      const serverStream = (raw: ServerWritableStream<unknown, unknown>): void => {
        this.#runServerStream(row, raw);
      };
      this.#server.register(method.path, serverStream, encode, decode, 'serverStream');
    }
  }

  /** Responds with the message that clients match on when they probe for newer methods. */
  #registerUnknown({ path, name, service }: MethodRow): void {
    const none = (): Buffer => Buffer.alloc(0);
    const details = `unknown method ${name} for service ${service}`;
    const answer = (_: unknown, send: Send): void => {
      send({ code: grpcStatus.UNIMPLEMENTED, details });
    };
    this.#server.register(path, answer, none, none, 'unary');
  }

  #unary(row: Served & { type: 'unary' }) {
    const { node, metrics, takesCommonName, report } = this.#options;
    const { path } = row.method;
    const counts = metrics.of(row.method);
    return (raw: ServerUnaryCall<unknown, unknown>, send: Send): void => {
      counts.started++;
      counts.received++;
      const fail = (error: unknown): void => {
        const status = statusOf(error, report);
        countHandled(counts, status.code);
        send(status);
      };
      const { request, metadata } = raw;
      if (request instanceof Unreadable) {
        fail(request.error);
        return;
      }
      const refusal = checkCall(node, path, metadata, request);
      if (refusal) {
        fail(refusal);
        return;
      }
      row.handle(request, new GrpcCall(raw, node, takesCommonName)).then((answer) => {
        counts.sent++;
        countHandled(counts, statusCode.ok);
        send(null, answer);
      }, fail);
    };
  }

  #runBidi(row: Served & { type: 'stream' }, raw: Stream): void {
    const stream = this.#openStream(row, raw);
    if (!stream) return;
    const { incoming, fail, count } = stream;
    raw.on('data', (request: unknown) => {
      if (request instanceof Unreadable) {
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
      incoming.halfClosed();
    });
  }

  #runServerStream(
    row: Served & { type: 'stream' },
    raw: ServerWritableStream<unknown, unknown>,
  ): void {
    const stream = this.#openStream(row, raw);
    if (!stream) return;
    const { incoming, fail, count } = stream;
    const { request } = raw;
    if (request instanceof Unreadable) {
      fail(request.error);
      return;
    }
    count();
    incoming.message(request)?.catch(fail);
    incoming.halfClosed();
  }

  /** Connects a stream to its handler. Returns undefined if the call was rejected. */
  #openStream(
    row: Served & { type: 'stream' },
    raw: Stream | ServerWritableStream<unknown, unknown>,
  ): OpenStream | undefined {
    const { node, metrics, takesCommonName, report } = this.#options;
    const counts = metrics.of(row.method);
    counts.started++;
    let isEnded = false;
    const end = (error?: unknown): void => {
      if (isEnded) return;
      isEnded = true;
      const status = error === undefined ? undefined : statusOf(error, report);
      countHandled(counts, status?.code ?? statusCode.ok);
      if (status) raw.emit('error', status);
      else raw.end();
    };
    const refusal = checkCall(node, row.method.path, raw.metadata, undefined);
    if (refusal) {
      end(refusal);
      return undefined;
    }
    let longOnes = 0;
    const drained = (): void => {
      if (longOnes === 0 && !isEnded) incoming.drained();
    };
    const out: Outgoing<unknown> = {
      send(message) {
        if (isEnded) return true;
        counts.sent++;
        if (!Buffer.isBuffer(message) || message.length < longBytes) return raw.write(message);
        longOnes++;
        raw.write(message, () => {
          longOnes--;
          drained();
        });
        return false;
      },
      end,
    };
    const call = new GrpcCall(raw, node, takesCommonName);
    const incoming = row.handle(call, out);
    const leave = call.needsLeader ? this.#guard.add(end) : () => undefined;
    this.#open.add(end);
    raw.on('drain', drained);
    const close = onlyOnce(() => {
      if (!isEnded) countHandled(counts, statusCode.cancelled);
      isEnded = true;
      leave();
      this.#open.delete(end);
      incoming.closed();
    });
    for (const event of ['cancelled', 'finish', 'close']) raw.once(event, close);
    return { incoming, fail: end, count: () => counts.received++ };
  }
}

interface OpenStream {
  readonly incoming: Incoming<unknown>;
  readonly fail: (error: unknown) => void;
  /** Counts a received message. */
  readonly count: () => void;
}

function onlyOnce(task: () => void): () => void {
  let isDone = false;
  return () => {
    if (isDone) return;
    isDone = true;
    task();
  };
}
