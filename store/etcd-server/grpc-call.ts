// Adapts a grpc-js call to the Call interface. Metadata is checked in the same order as in etcd,
// and the caller is resolved on demand.
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { StoreError } from '../errors.js';
import type { Caller, MemberApi } from '../member-api.js';
import { CallError, statusCode, type Call } from './handler-types.js';
import { resolveCaller, anonymousCaller } from './caller-identity.js';
import type { RangeRequest } from './messages.js';
import { WireError } from '../../runtime/protobuf/wire-reader.js';

/** The members that all grpc-js call types share. */
export type RawCall = Pick<
  ServerUnaryCall<unknown, unknown>,
  'metadata' | 'getAuthContext' | 'cancelled'
> & { once(event: 'cancelled', listener: () => void): unknown };

/** Takes the place of a request that could not be decoded. */
export class InvalidRequest {
  readonly error: CallError;

  constructor(error: CallError) {
    this.error = error;
  }
}

export class GrpcCall implements Call {
  readonly #raw: RawCall;
  readonly #node: MemberApi;
  readonly #usesCommonName: boolean;
  #abort: AbortController | undefined;

  /** If `usesCommonName` is true, the CN of a verified client certificate is the user. */
  constructor(raw: RawCall, node: MemberApi, usesCommonName: boolean) {
    this.#raw = raw;
    this.#node = node;
    this.#usesCommonName = usesCommonName;
  }

  get needsLeader(): boolean {
    return getMetadataString(this.#raw.metadata, 'hasleader') === 'true';
  }

  get isOver(): boolean {
    return this.#raw.cancelled;
  }

  get signal(): AbortSignal {
    if (!this.#abort) {
      const abort = (this.#abort = new AbortController());
      if (this.#raw.cancelled) abort.abort();
      else
        this.#raw.once('cancelled', () => {
          abort.abort();
        });
    }
    return this.#abort.signal;
  }

  async caller(): Promise<Caller> {
    const { metadata } = this.#raw;
    const token =
      getMetadataString(metadata, 'token') ?? getMetadataString(metadata, 'authorization');
    if (token !== undefined) return resolveCaller(this.#node, token.replace(/^Bearer /, ''));
    const name = this.#commonName();
    return name === undefined ? anonymousCaller : { user: name, authRevision: 0 };
  }

  #commonName(): string | undefined {
    if (!this.#usesCommonName) return undefined;
    const name: unknown = this.#raw.getAuthContext().sslPeerCertificate?.subject.CN;
    return typeof name === 'string' ? name : undefined;
  }
}

const statusPath = '/etcdserverpb.Maintenance/Status';
const snapshotPath = '/etcdserverpb.Maintenance/Snapshot';
const rangePath = '/etcdserverpb.KV/Range';

/**
 * Returns the error that rejects a call before its handler runs, if any. For a stream, `request` is
 * undefined.
 */
export function checkCall(
  node: MemberApi,
  path: string,
  metadata: Metadata,
  request: unknown,
): StoreError | undefined {
  if (node.isLearner && !isAllowedOnLearner(path, request))
    return new StoreError('learner-unsupported');
  if (getMetadataString(metadata, 'hasleader') === 'true' && !node.hasLeader)
    return new StoreError('no-leader');
  return undefined;
}

function isAllowedOnLearner(path: string, request: unknown): boolean {
  if (path === statusPath || path === snapshotPath) return true;
  // Safe because the path is KV/Range.
  return path === rangePath && (request as RangeRequest).serializable;
}

function getMetadataString(metadata: Metadata, key: string): string | undefined {
  const [value] = metadata.get(key);
  return typeof value === 'string' ? value : undefined;
}

/** Converts an error to a gRPC status. Unexpected errors are passed to `report`. */
export function toGrpcStatus(
  error: unknown,
  report: (error: unknown) => void,
): { readonly code: number; readonly details: string } {
  if (error instanceof StoreError) return { code: error.grpcStatus, details: error.message };
  if (error instanceof CallError) return { code: error.status, details: error.message };
  report(error);
  return { code: statusCode.internal, details: 'internal error' };
}

/**
 * Decodes a request. Errors are returned, because grpc-js would replace a thrown error's message.
 */
export function readRequest(
  type: { decode(bytes: Uint8Array): unknown },
  bytes: Buffer,
  maxBytes: number,
): unknown {
  if (bytes.length > maxBytes) {
    const message = `grpc: received message larger than max (${bytes.length} vs. ${maxBytes})`;
    return new InvalidRequest(new CallError(statusCode.resourceExhausted, message));
  }
  try {
    return type.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `grpc: failed to unmarshal the received message: ${error.message}`;
    return new InvalidRequest(new CallError(statusCode.internal, message));
  }
}
