// The parts that unary and streaming gRPC calls share: their metadata, the checks before a handler
// runs, which follow etcd's order, and the conversion of messages and errors.
import type { ResponseBudget } from '../../runtime/memory/response-budget.ts';
import type { HoldOwner, ResponseHold } from '../../runtime/memory/response-hold.ts';
import { WireError } from '../../runtime/protobuf/wire-reader.ts';
import { StoreError } from '../errors.ts';
import type { Caller, MemberApi } from '../member-api.ts';
import { resolveCaller, anonymousCaller } from './caller-identity.ts';
import type { MethodType } from './codec.ts';
import { CallError, createHoldError, statusCode, type Call } from './handler-types.ts';
import type { RangeRequest } from './messages.ts';
import type { EtcdMetrics } from './metrics.ts';

export interface GrpcCallOptions {
  readonly node: MemberApi;
  readonly metrics: EtcdMetrics;
  readonly responses: ResponseBudget;
  /** The maximum size of a gRPC message, which is the request limit plus 512 KiB. */
  readonly maxReceiveBytes: number;
  /** A stream is reset if the client reads nothing of a response for this long. */
  readonly slowReaderTimeoutMs: number;
  /** If true, the CN of a verified client certificate is the user. */
  readonly usesCommonName: boolean;
  /** Called with unexpected errors. */
  readonly report: (error: unknown) => void;
}

export interface GrpcStatus {
  readonly code: number;
  readonly details: string;
}

/**
 * etcd's error for an oversized message includes its size. To learn the size, the server reads a
 * streamed message, or decompresses any message, up to this multiple of the limit.
 */
export const hardLimitFactor = 4;

/** The caller is resolved on demand, and so is the signal, because most handlers need none. */
export abstract class GrpcCall implements Call, HoldOwner {
  protected readonly options: GrpcCallOptions;
  #abort: AbortController | undefined;
  #hold: ResponseHold | undefined;

  constructor(options: GrpcCallOptions) {
    this.options = options;
  }

  abstract readonly isOver: boolean;

  abstract evict(): void;

  createError(cause: 'timeout' | 'closed'): Error {
    return createHoldError(cause);
  }

  protected abstract getMetadata(key: string): string | undefined;

  /** Returns the CN of the connection's client certificate, if that was verified. */
  protected abstract getCommonName(): string | undefined;

  get needsLeader(): boolean {
    return this.getMetadata('hasleader') === 'true';
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.isOver) this.#abort.abort();
    return this.#abort.signal;
  }

  get hold(): ResponseHold {
    this.#hold ??= this.options.responses.open(this);
    if (this.isOver) this.#hold.close();
    return this.#hold;
  }

  /** A subclass calls this when `isOver` has become true. */
  protected abortSignal(): void {
    this.#hold?.close();
    this.#abort?.abort();
  }

  async caller(): Promise<Caller> {
    const { node, usesCommonName } = this.options;
    const token = this.getMetadata('token') ?? this.getMetadata('authorization');
    if (token !== undefined) return resolveCaller(node, token.replace(/^Bearer /, ''));
    const name = usesCommonName ? this.getCommonName() : undefined;
    return name === undefined ? anonymousCaller : { user: name, authRevision: 0 };
  }
}

const statusPath = '/etcdserverpb.Maintenance/Status';
const snapshotPath = '/etcdserverpb.Maintenance/Snapshot';
const rangePath = '/etcdserverpb.KV/Range';

/** Returns the error that rejects a call before its handler runs. A stream has no `request` yet. */
export function checkCall(
  node: MemberApi,
  path: string,
  call: Call,
  request?: unknown,
): StoreError | undefined {
  if (node.isLearner && !isAllowedOnLearner(path, request))
    return new StoreError('learner-unsupported');
  if (call.needsLeader && !node.hasLeader) return new StoreError('no-leader');
  return undefined;
}

function isAllowedOnLearner(path: string, request: unknown): boolean {
  if (path === statusPath || path === snapshotPath) return true;
  // Safe because the path is KV/Range.
  return path === rangePath && (request as RangeRequest).serializable;
}

/** Converts an error to a gRPC status. Unexpected errors are passed to `report`. */
export function toGrpcStatus(error: unknown, report: (error: unknown) => void): GrpcStatus {
  if (error instanceof StoreError) return { code: error.grpcStatus, details: error.message };
  if (error instanceof CallError) return { code: error.status, details: error.message };
  report(error);
  return { code: statusCode.internal, details: 'internal error' };
}

export const messageTooLarge = (bytes: number, maxBytes: number): CallError =>
  new CallError(
    statusCode.resourceExhausted,
    `grpc: received message larger than max (${bytes} vs. ${maxBytes})`,
  );

/** @throws CallError if the message is too large or malformed. */
export function decodeRequest(
  method: MethodType<unknown, unknown>,
  bytes: Buffer,
  { metrics, maxReceiveBytes }: GrpcCallOptions,
): unknown {
  metrics.receivedBytes += bytes.length;
  if (bytes.length > maxReceiveBytes) throw messageTooLarge(bytes.length, maxReceiveBytes);
  try {
    return method.request.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `grpc: failed to unmarshal the received message: ${error.message}`;
    throw new CallError(statusCode.internal, message);
  }
}

/** Encodes a handler's response, unless the handler has done so. */
export function encodeResponse(
  method: MethodType<unknown, unknown>,
  response: unknown,
  { metrics }: GrpcCallOptions,
): Buffer {
  const bytes = Buffer.isBuffer(response)
    ? response
    : // Safe because handlers return the method's response type.
      method.response.encode(response as Record<string, never>);
  metrics.sentBytes += bytes.length;
  return bytes;
}
