// The reverse proxy for kubelets, the proxy subresources and aggregated APIs. It streams both ways
// with backpressure, passes protocol upgrades through, and ends when either side goes away.
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import type { FrontProxyOptions } from '../../auth/authentication/request-header.ts';
import type { Reply, RequestContext } from '../request-context.ts';
import {
  BackendError,
  send,
  type Backend,
  type BackendHeaders,
  type BackendResponse,
} from './backend-request.ts';
import { requestHeaders, responseHeaders } from './headers.ts';

export interface ForwardOptions {
  /** The decoded path. */
  readonly path: string;
  /** The query string without the leading '?'. */
  readonly search: string;
  /** Headers to add to those of the client. */
  readonly headers?: BackendHeaders;
  readonly frontProxy: FrontProxyOptions;
}

/** How long a backend may take to read what a client sent before it disconnected. */
const lingerMs = 5_000;

export const toRequestTarget = (path: string, search: string): string =>
  encodeURI(path).replace(/[?#]/g, encodeURIComponent) + (search === '' ? '' : `?${search}`);

/** Tells a backend the URL that the client used. */
export const forwardedHeaders = ({ request: { headers }, info }: RequestContext) => ({
  'x-forwarded-uri': toRequestTarget(info.path, ''),
  'x-forwarded-host': String(headers[':authority'] ?? headers.host ?? ''),
  'x-forwarded-proto': 'https',
});

/**
 * Sends the request to the backend, and resolves when the response headers arrive.
 * @throws BackendError
 */
export async function forward(
  context: RequestContext,
  backend: Backend,
  { path, search, headers, frontProxy }: ForwardOptions,
): Promise<BackendResponse> {
  const { request, method, signal } = context;
  // A slow backend would otherwise use up the seats of unrelated requests.
  context.releaseSeats?.();
  const writeBody = (outgoing: ClientRequest): void => {
    request.pipe(outgoing);
    // The client may have to finish sending before it reads an early response.
    outgoing.once('close', () => request.resume());
  };
  const response = await send(backend, {
    method,
    path: toRequestTarget(path, search),
    headers: { ...requestHeaders(context, frontProxy), ...headers },
    signal,
    writeBody: context.bodyBytes === 0 ? undefined : writeBody,
  });
  const { code, message, tunnel } = response;
  if (tunnel !== undefined)
    context.onFinish(() => {
      tunnel.setTimeout(lingerMs, () => tunnel.destroy()).destroySoon();
    });
  else if (context.response.upgrade !== undefined && code < 400) {
    message.destroy();
    throw new BackendError(`invalid upgrade response: status code ${code}`);
  }
  return response;
}

/** Passes the backend's response to the client. `headers` replace those of the backend. */
export function toReply(
  context: RequestContext,
  { code, message, tunnel }: BackendResponse,
  headers: BackendHeaders = {},
): Reply {
  const { upgrade } = context.response;
  if (tunnel === undefined || upgrade === undefined) {
    const mergedHeaders = { ...responseHeaders(message.headers), ...headers };
    return { type: 'relay', code, headers: mergedHeaders, body: message };
  }
  const start = (): void => {
    const { socket } = upgrade.request;
    const lines = message.rawHeaders.map((text, index) => text + (index % 2 === 0 ? ': ' : '\r\n'));
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1');
    socket.unshift(upgrade.head);
    pipeBothWays(socket, tunnel);
  };
  return { type: 'upgrade', code: 101, start };
}

function pipeBothWays(client: Socket, backend: Socket): void {
  client.pipe(backend).pipe(client);
  // A pipe does not end its destination if the source is reset.
  if (backend.destroyed) client.end();
  else backend.once('close', () => client.end());
}
