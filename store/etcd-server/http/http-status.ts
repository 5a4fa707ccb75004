// Formats gateway errors with the gRPC status, the corresponding HTTP status and etcd's message.
import { STATUS_CODES, type ServerResponse } from 'node:http';
import { Http2ServerResponse } from 'node:http2';
import { toGrpcStatus as grpcStatusOf } from '../grpc-call.ts';

export interface CallStatus {
  readonly code: number;
  readonly http: number;
  readonly message: string;
}

/** HTTP statuses, indexed by gRPC status code. */
const httpStatuses = [
  200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500,
];
const unauthenticated = 16;

export function toGatewayStatus(error: unknown, report: (error: unknown) => void): CallStatus {
  const { code, details } = grpcStatusOf(error, report);
  const http = code === unauthenticated ? 401 : (httpStatuses[code] ?? 500);
  return { code, message: details, http };
}

/** Sends the fields of every gateway version: `error` (3.4), and `message` and `code` (all). */
export function sendGatewayError(
  response: ServerResponse,
  { code, http, message }: CallStatus,
): void {
  if (response.headersSent || isDisconnected(response)) {
    response.destroy();
    return;
  }
  abandonRequestBody(response);
  response.statusCode = http;
  response.setHeader('Content-Type', 'application/json');
  response.end(JSON.stringify({ error: message, message, code }));
}

/** Whether the client has gone. An HTTP/2 response has no `destroyed` of its own. */
export function isDisconnected(response: ServerResponse): boolean {
  const anyResponse: unknown = response;
  if (!(anyResponse instanceof Http2ServerResponse)) return response.destroyed;
  return anyResponse.stream.destroyed || anyResponse.stream.closed;
}

/** Closes the connection or stream after the response, instead of reading the rest of the body. */
export function abandonRequestBody(response: ServerResponse): void {
  if (response.req.complete) return;
  const anyResponse: unknown = response;
  if (!(anyResponse instanceof Http2ServerResponse)) {
    response.setHeader('Connection', 'close');
    return;
  }
  const { stream } = anyResponse;
  anyResponse.once('finish', () => {
    stream.close();
  });
}

/** Formats the last line of a failed stream. */
export function errorLine({ code, http, message }: CallStatus): string {
  const http_status = STATUS_CODES[http] ?? '';
  const error = { grpc_code: code, http_code: http, message, http_status, code };
  return `${JSON.stringify({ error })}\n`;
}
