// Sends one HTTP/1.1 request to a kubelet, a Pod or an extension API server. Redirects are never
// followed.
import { request as httpRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type Agent } from 'node:https';
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { enableTcpKeepalive } from '../../../runtime/net/tcp-keepalive.ts';
import { systemClock } from '../../../runtime/time/clock.ts';

export interface Backend {
  readonly host: string;
  readonly port: number;
  /** The TLS settings of a connection for one request. If there is no agent either, it uses HTTP. */
  readonly tls?: ConnectionOptions | undefined;
  /** Keeps connections open, and has its own TLS settings. */
  readonly agent?: Agent;
  /** The timeout for connecting, including the TLS handshake. */
  readonly connectTimeoutMs: number;
}

export type BackendHeaders = Record<string, string | string[]>;

export interface BackendRequest {
  readonly method: string;
  /** The path, including the query. */
  readonly path: string;
  readonly headers: BackendHeaders;
  /** Aborts the request, or a response that is still being read. */
  readonly signal: AbortSignal;
  /** Writes the body and ends the request. */
  readonly writeBody?: ((request: ClientRequest) => void) | undefined;
}

export interface BackendResponse {
  readonly code: number;
  readonly message: IncomingMessage;
  /** The connection, if the backend has switched protocols. The caller must close it. */
  readonly tunnel?: Socket;
}

/** The backend did not send a response. The message has Go's wording, which users search for. */
export class BackendError extends Error {}

export const authorityOf = ({ host, port }: Pick<Backend, 'host' | 'port'>): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

const ignore = (): void => undefined;

/** @throws BackendError, or the reason of the signal. */
export async function send(backend: Backend, request: BackendRequest): Promise<BackendResponse> {
  request.signal.throwIfAborted();
  try {
    return await exchange(backend, request);
  } catch (error) {
    request.signal.throwIfAborted();
    throw new BackendError(describeFailure(error, backend));
  }
}

const exchange = (
  { host, port, tls, agent, connectTimeoutMs }: Backend,
  { method, path, headers, signal, writeBody }: BackendRequest,
): Promise<BackendResponse> =>
  new Promise((resolve, reject) => {
    const isSecure = (tls ?? agent) !== undefined;
    const options = { ...tls, host, port, method, path, headers, agent: agent ?? false };
    const request = (isSecure ? httpsRequest : httpRequest)(options);
    const abort = (): void => void request.destroy();
    signal.addEventListener('abort', abort);
    const cancelTimeout = systemClock.after(connectTimeoutMs, () => {
      request.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' }));
    });
    request.once('socket', (socket) => {
      const onConnected = (): void => {
        cancelTimeout();
        enableTcpKeepalive(socket);
      };
      if (request.reusedSocket) onConnected();
      else socket.once(isSecure ? 'secureConnect' : 'connect', onConnected);
    });
    request.on('error', reject);
    request.once('close', () => {
      cancelTimeout();
      signal.removeEventListener('abort', abort);
      reject(new Error('EOF'));
    });
    request.once('response', (message) => {
      const code = message.statusCode ?? 0;
      message.on('error', ignore); // The reader of the body sees the error.
      if (code >= 200) resolve({ code, message });
      else request.destroy(new Error(`malformed HTTP status code ${code}`));
    });
    if ('upgrade' in headers)
      request.once('upgrade', (message, tunnel, head) => {
        tunnel.on('error', ignore); // A 'close' event follows.
        tunnel.setNoDelay().unshift(head);
        resolve({ code: 101, message, tunnel });
      });
    if (writeBody === undefined) request.end();
    else writeBody(request);
  });

const dialFailures: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connect: connection refused',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ETIMEDOUT: 'i/o timeout',
  ENOTFOUND: 'no such host',
  EAI_AGAIN: 'no such host',
};

function describeFailure(error: unknown, backend: Backend): string {
  if (!(error instanceof Error)) return String(error);
  const failure = 'code' in error ? dialFailures[String(error.code)] : undefined;
  return failure === undefined ? error.message : `dial tcp ${authorityOf(backend)}: ${failure}`;
}

/** @throws BackendError if the body is incomplete or longer than `maxBytes`. */
export async function readText(message: IncomingMessage, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    // Safe because no encoding is set on the stream.
    for await (const chunk of message as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length > maxBytes) break;
      chunks.push(chunk);
    }
  } catch {
    throw new BackendError('unexpected EOF');
  }
  if (length > maxBytes) throw new BackendError(`the response exceeds ${maxBytes} bytes`);
  return Buffer.concat(chunks).toString();
}
