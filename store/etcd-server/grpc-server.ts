// Serves the method handlers over gRPC. One grpc-js server takes the connections of all listeners
// and serves the streaming calls. Unary calls bypass it (see unary-call.ts).
import { constants, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { ServerDuplexStream, ServerWritableStream } from '@grpc/grpc-js';
import { evictionGraceMs, resetSlowStream } from '../../runtime/net/stalled-client.ts';
import type { ResponseHold } from '../../runtime/memory/response-hold.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import { getCommonName } from './common-name.ts';
import {
  CallError,
  statusCode,
  type StreamListener,
  type ResponseStream,
  type MethodHandler,
} from './handler-types.ts';
import {
  checkCall,
  decodeRequest,
  encodeResponse,
  GrpcCall,
  hardLimitFactor,
  toGrpcStatus,
  type GrpcCallOptions,
} from './grpc-call.ts';
import { LeaderGuard } from './require-leader.ts';
import { countHandled } from './metrics.ts';
import { routeStreams } from './grpc-http-mux.ts';
import { createUnaryRoutes } from './unary-call.ts';

export interface GrpcOptions extends GrpcCallOptions {
  readonly clock: Clock;
  readonly electionMs: number;
  /** The maximum number of concurrent streams per connection. */
  readonly maxStreams: number;
  /** Serves requests that are not gRPC. */
  readonly plain: Http2Server;
}

/** The server pings after two idle hours and expects an acknowledgment within 20 s. */
const keepaliveTimeMs = 2 * 60 * 60 * 1000;
const keepaliveTimeoutMs = 20_000;
/** Only one message of this size is buffered per stream. grpc-js would buffer 16 of any size. */
const largeMessageBytes = 64 * 1024;

type Stream = ServerDuplexStream<unknown, unknown>;
type RawCall = Stream | ServerWritableStream<unknown, unknown>;

class StreamingCall extends GrpcCall {
  readonly #raw: RawCall;

  constructor(raw: RawCall, options: GrpcCallOptions) {
    super(options);
    this.#raw = raw;
    raw.once('cancelled', () => {
      this.abortSignal();
    });
  }

  get isOver(): boolean {
    return this.#raw.cancelled;
  }

  protected getMetadata(key: string): string | undefined {
    const [value] = this.#raw.metadata.get(key);
    return typeof value === 'string' ? value : undefined;
  }

  protected getCommonName(): string | undefined {
    // The getAuthContext of grpc-js does not find the certificate behind an AuthorityRepairStream.
    const { session } = this.#stream;
    return session && getCommonName(session);
  }

  evict(): void {
    resetSlowStream(this.#stream, constants.NGHTTP2_CANCEL, evictionGraceMs);
  }

  get #stream(): ServerHttp2Stream {
    // Safe because these private fields exist in the pinned version of grpc-js.
    return (this.#raw as unknown as { call: { stream: ServerHttp2Stream } }).call.stream;
  }
}

export class GrpcServer {
  readonly #options: GrpcOptions;
  readonly #server: Server;
  readonly #inject: (socket: Duplex) => void;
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
    for (const entry of handlers) if (entry.type === 'stream') this.#register(entry);
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    const { plain, slowReaderTimeoutMs } = options;
    const unary = createUnaryRoutes(handlers, options);
    routeStreams(this.#server, { unary, plain, slowReaderTimeoutMs });
    this.#inject = (socket) => {
      injector.injectConnection(socket);
    };
  }

  /** Takes over an HTTP/2 connection. Any bytes already read must have been unshifted. */
  accept(socket: Duplex): void {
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

  #register(entry: MethodHandler & { type: 'stream' }): void {
    const { method } = entry;
    const decode = (bytes: Buffer): unknown => {
      try {
        return decodeRequest(method, bytes, this.#options);
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        // The error takes the place of the request, because grpc-js would replace a thrown one.
        return error;
      }
    };
    const encode = (message: unknown): Buffer => encodeResponse(method, message, this.#options);
    if (method.requestStream) {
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

  #runBidi(entry: MethodHandler & { type: 'stream' }, raw: Stream): void {
    const stream = this.#openStream(entry, raw);
    if (!stream) return;
    const { incoming, fail, count } = stream;
    raw.on('data', (request: unknown) => {
      if (request instanceof CallError) {
        fail(request);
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
    if (request instanceof CallError) {
      fail(request);
      return;
    }
    count();
    incoming.message(request)?.catch(fail);
    incoming.halfClosed?.();
  }

  /** Connects a stream to its handler. Returns undefined if the call was rejected. */
  #openStream(entry: MethodHandler & { type: 'stream' }, raw: RawCall): OpenStream | undefined {
    const { node, metrics, report } = this.#options;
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
    const call = new StreamingCall(raw, this.#options);
    const rejection = checkCall(node, entry.method.path, call);
    if (rejection) {
      end(rejection);
      return undefined;
    }
    const write = createWriter(raw, call.hold, () => {
      if (!isEnded) incoming.drained?.();
    });
    const out: ResponseStream<unknown> = {
      send(message) {
        if (isEnded) return true;
        counts.sent++;
        return write(message);
      },
      end,
    };
    const incoming = entry.handle(call, out);
    const unregister = call.needsLeader ? this.#guard.add(end) : () => undefined;
    this.#open.add(end);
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

/** Returns a function that sends a message. If that returns false, `onDrained` follows. */
function createWriter(
  raw: RawCall,
  hold: ResponseHold,
  onDrained: () => void,
): (message: unknown) => boolean {
  let pendingLargeWrites = 0;
  const drained = (): void => {
    if (pendingLargeWrites > 0) return;
    hold.endWait();
    onDrained();
  };
  raw.on('drain', drained);
  return (message) => {
    const bytes = Buffer.isBuffer(message) ? message.length : 0;
    if (bytes < largeMessageBytes) {
      if (raw.write(message)) return true;
      hold.beginWait(raw.writableLength * bytes);
      return false;
    }
    // grpc-js copies the message to add its prefix.
    hold.beginWait(2 * bytes);
    pendingLargeWrites++;
    raw.write(message, () => {
      pendingLargeWrites--;
      drained();
    });
    return false;
  };
}

interface OpenStream {
  readonly incoming: StreamListener<unknown>;
  readonly fail: (error: unknown) => void;
  /** Counts a received message. */
  readonly count: () => void;
}
