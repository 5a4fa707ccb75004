// Handles requests that are malformed, too slow or have too many headers. Like Go's server, it
// sends a minimal response and closes the connection. It discards input for a short time first,
// because closing with unread data resets the connection before the client sees the response.
import type { IncomingMessage } from 'node:http';
import type { Server } from 'node:https';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { activeResponse } from '../../../runtime/net/http1-pipelining.ts';
import { tcpSocketOf } from '../../../runtime/net/socket-internals.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { HttpResponse } from './types.ts';

const lingerMs = 500;

/** A proxy or impersonating client sends one header per group, and a user may have hundreds. */
export const maxHeaderCount = 2_000;

/**
 * Wraps `handler` so that requests with too many headers are rejected. Node.js silently drops the
 * excess. A proxy's identity headers follow its client's headers, and without them the request
 * would run as the proxy itself.
 */
export function withHeaderLimit<Args extends readonly unknown[]>(
  server: Server,
  handler: (request: IncomingMessage, ...args: Args) => void,
): (request: IncomingMessage, ...args: Args) => void {
  // Keep one header more than the limit, so that an excess can be detected.
  server.maxHeadersCount = maxHeaderCount + 1;
  return (request, ...args) => {
    if (request.rawHeaders.length <= 2 * maxHeaderCount) handler(request, ...args);
    else server.emit('clientError', tooManyHeaders(), request.socket);
  };
}

const tooManyHeaders = (): Error =>
  Object.assign(new Error('too many headers'), { code: 'HPE_HEADER_OVERFLOW' });

/**
 * Errors that get no response, because the client has disconnected or is still in the TLS
 * handshake. A response would be delivered after a slow handshake and be mistaken for the response
 * to the client's first, valid request.
 */
const silentErrorCodes = new Set(['ECONNRESET', 'ERR_TLS_HANDSHAKE_TIMEOUT']);

const statusByErrorCode: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
  HPE_CHUNK_EXTENSIONS_OVERFLOW: '413 Request Entity Too Large',
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
};

/** The error code when a client sends plain HTTP to the TLS port. */
const plainHttpErrorCode = 'ERR_SSL_HTTP_REQUEST';

export function handleClientErrors(server: Server, clock: Clock): void {
  /** The connections whose headers are late, until the event loop has read from them once more. */
  const overdue = new WeakSet<Duplex>();
  const onHeaders = ({ socket }: IncomingMessage): void => {
    overdue.delete(socket);
  };
  server.on('request', onHeaders).on('upgrade', onHeaders);
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    const response = activeResponse(socket);
    if (error.code !== 'ERR_HTTP_REQUEST_TIMEOUT' || response !== undefined) {
      handleClientError(error, socket, clock, response);
      return;
    }
    // If the event loop was blocked, the headers may have arrived in time and not been read yet.
    overdue.add(socket);
    setImmediate(() => {
      if (overdue.delete(socket)) handleClientError(error, socket, clock, undefined);
    });
  });
}

/**
 * `response` is the one in progress or pending on this connection. Once it has started, nothing
 * else may be written.
 */
export function handleClientError(
  error: NodeJS.ErrnoException,
  socket: Duplex,
  clock: Clock,
  response: Pick<HttpResponse, 'headersSent' | 'req' | 'shouldKeepAlive'> | undefined,
): void {
  const { code = '' } = error;
  const tcpSocket = tcpSocketOf(socket);
  if (code === plainHttpErrorCode && tcpSocket?.writable === true) {
    respondAndClose(
      tcpSocket,
      clock,
      '400 Bad Request',
      'Client sent an HTTP request to an HTTPS server.\n',
    );
    return;
  }
  // Go's connection pool opens spare connections. It could take a 408 on one of them as the
  // response to the request that it is about to send.
  const isUnused = socket instanceof Socket && socket.bytesRead === 0;
  if (
    response?.headersSent === true ||
    !socket.writable ||
    silentErrorCodes.has(code) ||
    isUnused
  ) {
    socket.destroy();
    return;
  }
  socket.removeAllListeners('data');
  socket.resume();
  // The request was complete and is being executed. Trailing bytes, such as a body without a
  // declared length, must not change its response.
  if (response?.req?.complete === true) {
    response.shouldKeepAlive = false;
    return;
  }
  const status = statusByErrorCode[code] ?? '400 Bad Request';
  respondAndClose(socket, clock, status, status);
}

function respondAndClose(socket: Duplex, clock: Clock, status: string, body: string): void {
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
  );
  const cancel = clock.after(lingerMs, () => {
    socket.destroy();
  });
  socket.once('close', cancel);
}
