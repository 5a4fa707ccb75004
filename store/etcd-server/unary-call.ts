// Serves unary gRPC calls directly on their HTTP/2 streams, because the objects and callbacks that
// grpc-js creates for a call would be a third of its cost.
import {
  constants,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { systemClock } from '../../runtime/time/clock.ts';
import { getCommonName } from './common-name.ts';
import {
  checkCall,
  decodeRequest,
  encodeResponse,
  GrpcCall,
  toGrpcStatus,
  type GrpcCallOptions,
  type GrpcStatus,
} from './grpc-call.ts';
import { parseServerTimeoutMs } from './grpc-deadline.ts';
import { cancelled, statusCode, type MethodHandler } from './handler-types.ts';
import { countHandled, type MethodCounts } from './metrics.ts';
import { schema } from './schema.ts';
import {
  abortOnStall,
  defaultStallTimeoutMs,
  evictionGraceMs,
  resetSlowStream,
} from '../../runtime/net/stalled-client.ts';
import { pieceBytes, splitIntoPieces, writeAndFlush } from '../../runtime/net/write-in-pieces.ts';
import { minChargedBytes } from '../../runtime/memory/response-hold.ts';
import { prefixBytes, UnaryRequest } from './unary-request.ts';

export type UnaryRoute = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

type UnaryMethodHandler = MethodHandler & { type: 'unary' };

const contentType = 'application/grpc+proto';
const responseHeaders = {
  ':status': 200,
  'content-type': contentType,
  'grpc-accept-encoding': 'identity,deflate,gzip',
  'grpc-encoding': 'identity',
};
const responseOptions = { waitForTrailers: true, sendDate: false };
const errorOptions = { endStream: true, sendDate: false };
const okTrailers = { 'grpc-status': statusCode.ok, 'grpc-message': 'OK' };
const writePath = /\.KV\/(Put|DeleteRange|Txn)$/;

/** Returns a route for each unary handler, and for each method of etcd that has no handler. */
export function createUnaryRoutes(
  handlers: readonly MethodHandler[],
  options: GrpcCallOptions,
): ReadonlyMap<string, UnaryRoute> {
  const routes = new Map<string, UnaryRoute>();
  for (const { path, name, service } of schema.methods.values()) {
    // Clients match on this message when they probe for newer methods.
    const details = `unknown method ${name} for service ${service}`;
    routes.set(path, (stream) => {
      sendError(stream, { code: statusCode.unimplemented, details });
    });
  }
  for (const handler of handlers) {
    const { path } = handler.method;
    if (handler.type === 'stream') {
      routes.delete(path);
      continue;
    }
    const counts = options.metrics.of(handler.method);
    routes.set(path, (stream, headers) => {
      new UnaryCall(stream, headers, handler, counts, options).start();
    });
  }
  return routes;
}

class UnaryCall extends GrpcCall {
  readonly #stream: ServerHttp2Stream;
  /** A stream loses its session when it closes, which can be before the handler runs. */
  readonly #session: Http2Session | undefined;
  readonly #headers: IncomingHttpHeaders;
  readonly #handler: UnaryMethodHandler;
  readonly #counts: MethodCounts;
  #hasFailed = false;
  #cancelDeadline: (() => void) | undefined;

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    handler: UnaryMethodHandler,
    counts: MethodCounts,
    options: GrpcCallOptions,
  ) {
    super(options);
    this.#stream = stream;
    this.#session = stream.session;
    this.#headers = headers;
    this.#handler = handler;
    this.#counts = counts;
  }

  get isOver(): boolean {
    return this.#hasFailed || this.#stream.closed || this.#stream.destroyed;
  }

  protected getMetadata(key: string): string | undefined {
    const value = this.#headers[key];
    return typeof value === 'string' ? value : undefined;
  }

  protected getCommonName(): string | undefined {
    return this.#session && getCommonName(this.#session);
  }

  start(): void {
    const request = new UnaryRequest(this.#handler.method.path, this.options.maxReceiveBytes);
    this.#stream.on('close', () => {
      this.#release();
    });
    this.#stream.on('data', (chunk: Buffer) => {
      try {
        if (!this.isOver) request.add(chunk);
      } catch (error) {
        this.#counts.started++;
        this.#finishWithError(error);
      }
    });
    this.#stream.on('end', () => {
      if (!this.isOver) void this.#run(request);
    });
    this.#startStallTimeout();
    this.#startDeadline();
  }

  #startStallTimeout(): void {
    const stream = this.#stream;
    const reset = (): void => {
      this.#reset(this.options.slowReaderTimeoutMs);
    };
    abortOnStall(stream, defaultStallTimeoutMs, reset, () => !stream.readableEnded);
  }

  evict(): void {
    this.#reset(evictionGraceMs);
  }

  #reset(graceMs: number): void {
    // etcd's Go client repeats a canceled call, which must not happen to an applied write.
    const isWrite = writePath.test(this.#handler.method.path);
    const code = isWrite ? constants.NGHTTP2_INTERNAL_ERROR : constants.NGHTTP2_CANCEL;
    resetSlowStream(this.#stream, code, graceMs);
  }

  #startDeadline(): void {
    const timeout = this.getMetadata('grpc-timeout');
    if (timeout === undefined) return;
    const timeoutMs = parseServerTimeoutMs(timeout);
    if (timeoutMs === undefined) {
      this.#fail({ code: statusCode.internal, details: `Invalid grpc-timeout value "${timeout}"` });
    } else if (timeoutMs !== Infinity) {
      // The deadline is the client's, so a test's clock must not make it pass.
      this.#cancelDeadline = systemClock.after(timeoutMs, () => {
        this.#fail({ code: statusCode.deadlineExceeded, details: 'Deadline exceeded' });
      });
    }
  }

  /** The metrics count the handler's result, even if the call is over by then. */
  async #run(body: UnaryRequest): Promise<void> {
    const { method, handle } = this.#handler;
    this.#counts.started++;
    try {
      let message = body.finish(this.getMetadata('grpc-encoding'));
      if (message instanceof Promise) {
        message = await message;
        if (this.isOver) throw cancelled();
      }
      this.#counts.received++;
      const request = decodeRequest(method, message, this.options);
      const rejection = checkCall(this.options.node, method.path, this, request);
      if (rejection) throw rejection;
      const response = await handle(request, this);
      if (!this.isOver) this.#respond(encodeResponse(method, response, this.options));
      this.#counts.sent++;
      countHandled(this.#counts, statusCode.ok);
    } catch (error) {
      this.#finishWithError(error);
    }
  }

  #respond(message: Buffer): void {
    const stream = this.#stream;
    this.#cancelDeadline?.();
    const isLarge = message.length > 2 * pieceBytes;
    const body = Buffer.allocUnsafe(prefixBytes + (isLarge ? 0 : message.length));
    body[0] = 0; // Responses are not compressed.
    body.writeUInt32BE(message.length, 1);
    if (!isLarge) body.set(message, prefixBytes);
    // Sending restarts the request's timer, so a new one is needed only for another duration.
    const { slowReaderTimeoutMs } = this.options;
    if (slowReaderTimeoutMs !== defaultStallTimeoutMs) stream.setTimeout(slowReaderTimeoutMs);
    stream.respond(responseHeaders, responseOptions);
    stream.on('wantTrailers', () => {
      stream.sendTrailers(okTrailers);
    });
    if (message.length >= minChargedBytes)
      this.hold.beginWait(Math.min(message.length, pieceBytes));
    if (isLarge) void this.#sendInPieces(body, message);
    else stream.end(body);
  }

  async #sendInPieces(prefix: Buffer, message: Buffer): Promise<void> {
    const stream = this.#stream;
    stream.write(prefix);
    for (const piece of splitIntoPieces(message)) {
      await writeAndFlush(stream, piece);
      if (this.isOver) return;
      this.hold.markProgress();
    }
    stream.end();
  }

  #finishWithError(error: unknown): void {
    const status = toGrpcStatus(error, this.options.report);
    countHandled(this.#counts, status.code);
    this.#fail(status);
  }

  #fail(status: GrpcStatus): void {
    if (this.isOver) return;
    this.#hasFailed = true;
    sendError(this.#stream, status);
    this.#release();
  }

  #release(): void {
    this.#cancelDeadline?.();
    this.abortSignal();
  }
}

/** Sends a Trailers-Only response, and discards the rest of the request. */
function sendError(stream: ServerHttp2Stream, { code, details }: GrpcStatus): void {
  // The round trip through UTF-8 replaces lone surrogates, for which encodeURI throws.
  const message = encodeURI(Buffer.from(details).toString());
  stream.respond(
    { ':status': 200, 'content-type': contentType, 'grpc-status': code, 'grpc-message': message },
    errorOptions,
  );
  stream.resume();
}
