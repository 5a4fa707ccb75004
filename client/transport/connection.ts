// One connection to an API server, in either version of HTTP.
import type { RequestHeaders } from '../../apiserver/kubeconfig/connection.ts';
import type { Timer } from '../../runtime/time/timer.ts';
import { ConnectionLostError, type HttpRequest } from './transport.ts';

/** A request with its credentials, and with the full path. */
export interface ConnectionRequest extends Omit<HttpRequest, 'headers'> {
  readonly headers: RequestHeaders;
}

/** A response as it was received, so its body may be compressed. */
export interface ConnectionResponse {
  readonly code: number;
  /** The names and values in turn, because Node.js joins repeated headers in its other forms. */
  readonly rawHeaders: readonly string[];
  readonly body: AsyncIterable<Uint8Array>;
}

/** A connection keeps the process alive only while it carries a request. */
export interface Connection {
  /** Whether the connection can take another request now. */
  readonly isAvailable: boolean;
  request(request: ConnectionRequest): Promise<ConnectionResponse>;
  /** Takes no further request, and closes when the running ones have ended. */
  retire(): void;
  close(): void;
}

export interface ConnectionDeps {
  readonly url: URL;
  readonly timer: Timer;
  /** Called when a request is aborted because it has timed out, unless the connection is retired. */
  readonly onTimeout: () => void;
}

/** The server has not processed the request, so it is safe to send it on another connection. */
export class RequestRefusedError extends Error {}

export const connectionLostError = ({ host }: URL, cause?: unknown): Error =>
  new ConnectionLostError(`the connection to ${host} was lost before the response was complete`, {
    cause,
  });

/** Node.js also uses ECONNRESET, with "socket hang up" or "aborted", for an orderly close. */
export const isReset = (error: unknown): boolean =>
  error instanceof Error &&
  'code' in error &&
  (error.code === 'ECONNRESET' || error.code === 'EPIPE');

/** The deadlines of the client use the same error name as `AbortSignal.timeout()`. */
export const hasTimedOut = (signal: AbortSignal): boolean =>
  signal.reason instanceof Error && signal.reason.name === 'TimeoutError';

/** @param name In lower case. */
export const headerValues = ({ rawHeaders }: ConnectionResponse, name: string): string[] =>
  rawHeaders.filter((_, i) => i % 2 === 1 && rawHeaders[i - 1]?.toLowerCase() === name);
