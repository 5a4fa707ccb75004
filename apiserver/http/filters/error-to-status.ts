// Converts a thrown error to a Status response. An ApiError is returned as it is. Any other error
// is logged and becomes a 500 that reveals no internal details.
import { ApiError, internalError, timeout } from '../../apimachinery/api-error.ts';
import { WatchesSuspendedError } from '../../storage/store-errors.ts';
import type { RequestContext, Headers, Reply } from '../request-context.ts';
import { encodeJsonBody, prefersPretty } from '../response/json-body.ts';
import { negotiateStatus } from '../response/negotiate.ts';
import { protobufStatusReply } from '../response/protobuf-response.ts';
import { jsonToYaml } from '../response/yaml-body.ts';
import { StoreError } from '../../../store/index.ts';

export type FailureLog = (
  message: 'request failed' | 'response failed',
  error: unknown,
  context: RequestContext,
) => void;

/** `log` is called for unexpected errors only. */
export function failureReply(context: RequestContext, error: unknown, log: FailureLog): Reply {
  // A TCP load balancer can give only a new connection to another server.
  if (error instanceof WatchesSuspendedError) context.retireConnection();
  if (error instanceof ApiError && (error.code < 500 || isExpected(error))) {
    return statusReply(context, error);
  }
  if (error === context.signal.reason) return statusReply(context, abortedError());
  log('request failed', error, context);
  return statusReply(
    context,
    error instanceof ApiError ? error : internalError('unexpected failure'),
  );
}

/**
 * Only the audit log and metrics see this error, because the client has disconnected or already got
 * a 504.
 */
const abortedError = (): ApiError => timeout('Timeout: the request was aborted');

/**
 * These errors need no stack trace. The store itself logs conditions such as lost quorum or a full
 * disk, once.
 */
const isExpected = ({ cause, reason }: ApiError): boolean =>
  cause === undefined || (cause instanceof StoreError && reason !== 'InternalError');

/** Encodes an error as a Status in the format that the client accepts. */
export function statusReply(context: RequestContext, error: ApiError): Reply {
  context.record?.recordStatus(error.toStatus());
  const retryAfterSeconds = error.details?.retryAfterSeconds ?? 0;
  const headers: Headers = {
    ...(retryAfterSeconds > 0 && { 'Retry-After': String(retryAfterSeconds) }),
    // kube-apiserver sets this header only on authorization denials.
    ...(error.code === 403 && !context.isAuthorized && { 'X-Content-Type-Options': 'nosniff' }),
  };
  const format = negotiateStatus(context.request.headers.accept);
  const { code } = error;
  if (format === 'protobuf')
    return { ...protobufStatusReply(code, error.toStatus()), headers, error };
  const json = encodeJsonBody(error.toStatus(), prefersPretty(context));
  const body = format === 'yaml' ? jsonToYaml(json) : json;
  const contentType = format === 'yaml' ? 'application/yaml' : 'application/json';
  return { type: 'bytes', code, contentType, body, headers, error };
}
