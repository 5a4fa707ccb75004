// What is thrown on a request's way becomes a Status reply: an ApiError as it is, anything else a logged 500
// that tells the client nothing of our insides.
import { ApiError, internalError, timeout } from '../../apimachinery/api-error.js';
import type { Call, Headers, Reply } from '../request-context.js';
import { bodyOf, prefersPretty } from '../response/json-body.js';
import { negotiateStatus } from '../response/negotiate.js';
import { statusInProtobuf } from '../response/protobuf-response.js';
import { yamlOf } from '../response/yaml-body.js';
import { StoreError } from '../../../store/index.js';

/** Called with failures that are ours. */
export type FailureLog = (
  message: 'request failed' | 'response failed',
  error: unknown,
  call: Call,
) => void;

/** `log`: for what nobody foresaw. */
export function failureReply(call: Call, error: unknown, log: FailureLog): Reply {
  if (error instanceof ApiError && (error.code < 500 || isForeseen(error))) {
    return statusReply(call, error);
  }
  if (error === call.signal.reason) return statusReply(call, givenUp());
  log('request failed', error, call);
  return statusReply(call, error instanceof ApiError ? error : internalError('unexpected failure'));
}

/** For the audit log and the metrics: the client has gone, or was answered at its deadline. */
const givenUp = (): ApiError => timeout('Timeout: the request was given up');

/** Not worth a stack: what the store cannot do now (no majority, no room) it says itself, once. */
const isForeseen = ({ cause, reason }: ApiError): boolean =>
  cause === undefined || (cause instanceof StoreError && reason !== 'InternalError');

/** The Status of an error, in the form the client accepts. */
export function statusReply(call: Call, error: ApiError): Reply {
  call.record?.answeredStatus(error.toStatus());
  const retryAfterSeconds = error.details?.retryAfterSeconds ?? 0;
  const headers: Headers = {
    ...(retryAfterSeconds > 0 && { 'Retry-After': String(retryAfterSeconds) }),
    // As kube-apiserver marks what its users may not do, and no other refusal.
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
