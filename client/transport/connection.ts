// One connection to an API server, in either version of HTTP.
import type { RequestHeaders } from '../../apiserver/kubeconfig/connection.js';
import type { HttpRequest, HttpResponse } from './transport.js';

/** A request with its credentials, and with the full path. */
export interface ConnectionRequest extends Omit<HttpRequest, 'headers'> {
  readonly headers: RequestHeaders;
}

/** A connection keeps the process alive only while it carries a request. */
export interface Connection {
  /** Whether the connection can take another request now. */
  readonly isAvailable: boolean;
  request(request: ConnectionRequest): Promise<HttpResponse>;
  close(): void;
}

/** The server has not processed the request, so it is safe to send it on another connection. */
export class RequestRefusedError extends Error {}

export const connectionLostError = ({ host }: URL, cause?: unknown): Error =>
  new Error(`the connection to ${host} was lost before the response was complete`, { cause });
