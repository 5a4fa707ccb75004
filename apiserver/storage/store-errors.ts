// Maps store errors to the API errors that kube-apiserver returns for the same etcd errors.
// Retryable errors set retryAfterSeconds.
import { ApiError, entityTooLarge } from '../apimachinery/api-error.ts';
import { StoreError } from '../../store/index.ts';

/** Explains a prolonged loss of quorum, for which an immediate retry is pointless. */
export class NoQuorumError extends Error {}

/**
 * Refuses a watch on a server that cannot follow the store. It begins like kube-apiserver's error,
 * after which client-go retries the watch without a new list.
 */
export class WatchesSuspendedError extends ApiError {
  constructor(reason: string) {
    super(429, 'TooManyRequests', `storage is (re)initializing: ${reason}`, {
      details: { retryAfterSeconds: 1 },
    });
  }
}

export function toApiError(error: unknown): unknown {
  if (!(error instanceof StoreError)) return error;
  switch (error.code) {
    case 'compacted':
      return new ApiError(410, 'Expired', 'The provided resource version is too old.', {
        cause: error,
      });
    case 'request-too-large':
    case 'too-many-ops': // For example, a Service with very many node ports to allocate.
      return entityTooLarge(`Request entity too large: ${error.message}`);
    case 'no-leader':
    case 'leader-changed':
    case 'not-leader':
    case 'stopped':
      return unavailable(error);
    case 'timeout':
    case 'timeout-leader-lost':
      return new ApiError(504, 'Timeout', `Timeout: ${error.message}`, {
        details: { retryAfterSeconds: 1 },
        cause: error,
      });
    case 'too-many-requests':
      return new ApiError(429, 'TooManyRequests', error.message, {
        details: { retryAfterSeconds: 1 },
        cause: error,
      });
    case 'no-space':
      return new ApiError(500, '', error.message, { cause: error });
    default:
      return new ApiError(500, 'InternalError', `Internal error occurred: ${error.message}`, {
        details: { causes: [{ message: error.message }] },
        cause: error,
      });
  }
}

/**
 * Omits retryAfterSeconds if the write may have been applied, because client-go would repeat it. An
 * embedded member that stops may have logged the write. A `stopped` error with a cause comes from
 * the etcd client, which did not send it.
 */
export function toWriteError(error: unknown): unknown {
  const mapped = toApiError(error);
  if (!(error instanceof StoreError && mapped instanceof ApiError)) return mapped;
  const isUncertain =
    mapped.code === 504 || (error.code === 'stopped' && error.cause === undefined);
  return isUncertain
    ? new ApiError(mapped.code, mapped.reason, mapped.message, { cause: error })
    : mapped;
}

/** Returns true for the StoreError of a full store, or an API error that wraps it. */
export function isStoreFull(error: unknown): boolean {
  const found = error instanceof ApiError ? error.cause : error;
  return found instanceof StoreError && found.code === 'no-space';
}

function unavailable(error: StoreError): ApiError {
  // Omit retryAfterSeconds, with which kubectl would keep retrying for 90 seconds.
  if (error.cause instanceof NoQuorumError)
    return new ApiError(503, 'ServiceUnavailable', error.cause.message, { cause: error });
  return new ApiError(503, 'ServiceUnavailable', error.message, {
    details: { retryAfterSeconds: 1 },
    cause: error,
  });
}

/** Awaits a store call and rethrows a StoreError as an ApiError. */
export async function mapStoreErrors<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw toApiError(error);
  }
}
