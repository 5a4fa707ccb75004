// Maps a failed gRPC call to a StoreError, and decides whether the request may have been applied
// and whether it can be retried. Like etcd's clients, it matches on the message, because many
// errors share a status code.
import { status } from '@grpc/grpc-js';
import { connectionError, StoreError, storeErrorCodes, type StoreErrorCode } from '../errors.ts';

export interface Failure {
  readonly error: StoreError;
  /** False if the request certainly had no effect. */
  readonly mayHaveRun: boolean;
  /** True if a retry, preferably on another endpoint, may succeed. */
  readonly isTransient: boolean;
}

/** The fields of grpc-js's ServiceError that are used here. */
export interface CallStatus {
  readonly code: status;
  readonly details: string;
}

const codesByMessage = new Map(storeErrorCodes.map((code) => [new StoreError(code).message, code]));
/** `frontdesk etcd` appends the reason if its heap is full. */
const noSpacePrefix = `${new StoreError('no-space').message}: `;

/** The member lost quorum or is shutting down, so the request may still be applied. */
const indeterminateCodes: readonly StoreErrorCode[] = [
  'timeout',
  'timeout-leader-lost',
  'stopped',
  'leader-changed',
];
/** The member rejected the request before processing it, and another member may accept it. */
const memberLocalCodes: readonly StoreErrorCode[] = ['no-leader', 'learner-unsupported'];

/** Matches grpc-js messages for calls that were never sent. */
const notSent =
  /^No connection established|Stream refused by server|Waiting for LB pick|waiting for name resolution|^Name resolution failed/;

export function classifyFailure({ code, details }: CallStatus): Failure {
  const cause = new Error(`gRPC status ${code}: ${details}`);
  if (details.startsWith(noSpacePrefix)) {
    const error = new StoreError('no-space', {
      cause,
      detail: details.slice(noSpacePrefix.length),
    });
    return { error, mayHaveRun: false, isTransient: false };
  }
  const known = errorCodeFromMessage(details);
  if (known !== undefined) {
    const mayHaveRun = indeterminateCodes.includes(known);
    const error = new StoreError(known === 'timeout-leader-lost' ? 'timeout' : known, { cause });
    return { error, mayHaveRun, isTransient: mayHaveRun || memberLocalCodes.includes(known) };
  }
  if (notSent.test(details)) {
    return { error: connectionError(cause), mayHaveRun: false, isTransient: true };
  }
  const final = finalCode(code, details);
  if (final !== undefined) {
    // This code stands for any refusal that has no code of its own, so only the text gives the reason.
    const error = new StoreError(
      final,
      final === 'unhealthy' ? { cause, detail: details } : { cause },
    );
    return { error, mayHaveRun: false, isTransient: false };
  }
  // The connection failed or the deadline passed.
  const isTimeout = code === status.DEADLINE_EXCEEDED;
  const error = isTimeout ? new StoreError('timeout', { cause }) : connectionError(cause);
  return { error, mayHaveRun: true, isTransient: true };
}

/** Looks up the error code for a gRPC status message or a watch's cancel reason. */
export function errorCodeFromMessage(text: string): StoreErrorCode | undefined {
  // etcd 3.4 answers a denied Snapshot call with the message of its auth package.
  const known =
    codesByMessage.get(text) ?? codesByMessage.get(text.replace(/^auth:/, 'etcdserver:'));
  if (known !== undefined) return known;
  // A cancel reason contains a status formatted by Go. Timeout messages can have a suffix.
  const description = /desc = (.*)$/s.exec(text)?.[1];
  if (description !== undefined && description !== text) return errorCodeFromMessage(description);
  return text.startsWith('etcdserver: request timed out') ? 'timeout' : undefined;
}

function finalCode(code: status, details: string): StoreErrorCode | undefined {
  switch (code) {
    case status.RESOURCE_EXHAUSTED:
      return details.includes('larger than max') ? 'request-too-large' : 'too-many-requests';
    case status.UNIMPLEMENTED:
      return 'not-capable';
    case status.PERMISSION_DENIED:
      return 'permission-denied';
    case status.UNAUTHENTICATED:
      return 'invalid-auth-token';
    case status.INVALID_ARGUMENT:
    case status.FAILED_PRECONDITION:
    case status.OUT_OF_RANGE:
    case status.NOT_FOUND:
    case status.ALREADY_EXISTS:
    case status.DATA_LOSS:
      return 'unhealthy';
    default:
      return undefined;
  }
}
