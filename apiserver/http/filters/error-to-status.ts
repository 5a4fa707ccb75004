// Converts a thrown error to a Status response. An ApiError is returned as it is. Any other error
// is logged and becomes a 500 that reveals no internal details.
import { ApiError, internalError, timeout } from '../../apimachinery/api-error.js';
import type { Call, Headers, Reply } from '../request-context.js';
import { bodyOf, prefersPretty } from '../response/json-body.js';
import { negotiateStatus } from '../response/negotiate.js';
import { statusInProtobuf } from '../response/protobuf-response.js';
import { yamlOf } from '../response/yaml-body.js';
import { StoreError } from '../../../store/index.js';

/** Logs a server-side failure. */
export type FailureLog = (
  message: 'request failed' | 'response failed',
  error: unknown,
  call: Call,
) => void;

/** `log` is called for unexpected errors only. */
export function failureReply(call: Call, error: unknown, log: FailureLog): Reply {
  if (error instanceof ApiError && (error.code < 500 || isForeseen(error))) {
    return statusReply(call, error);
  }
  if (error === call.signal.reason) return statusReply(call, givenUp());
  log('request failed', error, call);
  return statusReply(call, error instanceof ApiError ? error : internalError('unexpected failure'));
}

/**
 * Only the audit log and metrics see this error, because the client has disconnected or already got
 * a 504.
 */
const givenUp = (): ApiError => timeout('Timeout: the request was aborted');

/**
 * These errors need no stack trace. The store itself logs conditions such as lost quorum or a full
 * disk, once.
 */
const isForeseen = ({ cause, reason }: ApiError): boolean =>
  cause === undefined || (cause instanceof StoreError && reason !== 'InternalError');

/** Encodes an error as a Status in the format that the client accepts. */
export function statusReply(call: Call, error: ApiError): Reply {
  call.record?.answeredStatus(error.toStatus());
  const retryAfterSeconds = error.details?.retryAfterSeconds ?? 0;
  const headers: Headers = {
    ...(retryAfterSeconds > 0 && { 'Retry-After': String(retryAfterSeconds) }),
    // kube-apiserver sets this header only on authorization denials.
    ...(error.code === 403 && !call.isAllowed && { 'X-Content-Type-Options': 'nosniff' }),
  };
  const format = negotiateStatus(call.request.headers.accept);
  if (format === 'protobuf') return { ...statusInProtobuf(error.code, error.toStatus()), headers };
  const json = bodyOf(error.toStatus(), prefersPretty(call));
  if (format === 'yaml') {
    const body = yamlOf(json);
    return { type: 'bytes', code: error.code, contentType: 'application/yaml', body, headers };
  }
  return { type: 'bytes', code: error.code, contentType: 'application/json', body: json, headers };
}
