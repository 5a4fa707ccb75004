// The transport-independent interface between etcd method handlers and gRPC or the JSON gateway. A
// handler throws a StoreError or a CallError, and the transport converts it to a status.
import type { HoldOwner, ResponseHold } from '../../runtime/memory/response-hold.ts';
import type { Caller } from '../member-api.ts';
import { methodType, type MethodType, type PartialMessage } from './codec.ts';
import type { Methods } from './messages.ts';

/** The gRPC status codes that this server uses. */
export const statusCode = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
} as const;

/** An error with an explicit gRPC status, for failures that have no StoreError code. */
export class CallError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.name = 'CallError';
    this.status = status;
  }
}

export const cancelled = (): CallError => new CallError(statusCode.cancelled, 'context canceled');

/** The error of a call that has left the queue of the response budget. */
export const createHoldError: HoldOwner['createError'] = (cause) =>
  cause === 'closed'
    ? cancelled()
    : new CallError(statusCode.resourceExhausted, 'etcdserver: too many requests');

export interface Call {
  /** Resolves the caller. Rejects with StoreError `invalid-auth-token`. */
  caller(): Promise<Caller>;
  /** Aborts when the client cancels, the deadline passes or the response is complete. */
  readonly signal: AbortSignal;
  /** Equivalent to `signal.aborted`, without the cost of creating a signal. */
  readonly isOver: boolean;
  /** True if the call must fail when the member has no leader (the `hasleader` metadata). */
  readonly needsLeader: boolean;
  /** The memory that the response holds. The transport closes it when the call is over. */
  readonly hold: ResponseHold;
}

export interface ResponseStream<Response> {
  /**
   * Sends a message or its encoding. If it returns false, wait for `drained`. It does nothing after
   * `end`.
   */
  send(message: PartialMessage<Response> | Buffer): boolean;
  /** Ends the stream. The status is OK if there is no error. */
  end(error?: unknown): void;
}

export interface StreamListener<Request> {
  /**
   * Handles a message. The next is delivered when the promise resolves. A rejection ends the
   * stream.
   */
  message(request: Request): void | Promise<void>;
  /** Called when the client has finished sending. */
  halfClosed?(): void;
  /** Called when sending can resume after `send` returned false. */
  drained?(): void;
  /** Called once when either side ends the stream. The handler must release its resources. */
  closed?(): void;
}

/**
 * Returns the response, or its encoding if it is too large to encode in one event-loop iteration.
 */
export type UnaryHandler<Request, Response> = (
  request: Request,
  call: Call,
) => Promise<PartialMessage<Response> | Buffer>;

export type StreamHandler<Request, Response> = (
  call: Call,
  out: ResponseStream<Response>,
) => StreamListener<Request>;

/** A method and its handler. A server-streaming method is a stream that receives one message. */
export type MethodHandler =
  | {
      readonly type: 'unary';
      readonly method: MethodType<unknown, unknown>;
      readonly handle: UnaryHandler<unknown, unknown>;
    }
  | {
      readonly type: 'stream';
      readonly method: MethodType<unknown, unknown>;
      readonly handle: StreamHandler<unknown, unknown>;
    };

export function unary<Path extends keyof Methods>(
  path: Path,
  handle: UnaryHandler<Methods[Path][0], Methods[Path][1]>,
): MethodHandler {
  const method = methodType(path);
  // Safe because the transport passes each handler only requests decoded by its own method.
  return { type: 'unary', method, handle } as unknown as MethodHandler;
}

export function stream<Path extends keyof Methods>(
  path: Path,
  handle: StreamHandler<Methods[Path][0], Methods[Path][1]>,
): MethodHandler {
  const method = methodType(path);
  return { type: 'stream', method, handle } as unknown as MethodHandler; // Safe as in `unary`.
}
