// Answers for bytes that are no HTTP request, or one too slow or with too many headers: a bare status line and
// the end of the connection, as Go's server does. What the client is still sending is read and dropped for a
// moment, because closing on unread bytes resets the connection and the client would never see the answer.
import type { IncomingMessage } from 'node:http';
import type { Server } from 'node:https';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../store/index.js';
import type { HttpResponse } from './types.js';

const lingerMs = 500;

/** Whoever stands for a user of a hundred groups has a header for each. */
export const headersMax = 2_000;

/**
 * Node leaves out those beyond its limit without a word. Those of a proxy that say for whom it asks stand behind its client's, and without
 * them the request would be the proxy's own. `use`: is given requests with all their headers.
 */
export function wholeHeadsOnly<Rest extends readonly unknown[]>(
  server: Server,
  use: (request: IncomingMessage, ...rest: Rest) => void,
): (request: IncomingMessage, ...rest: Rest) => void {
  server.maxHeadersCount = headersMax + 1;
  return (request, ...rest) => {
    if (request.rawHeaders.length <= 2 * headersMax) use(request, ...rest);
    else server.emit('clientError', tooManyHeaders(), request.socket);
  };
}

const tooManyHeaders = (): Error =>
  Object.assign(new Error('too many headers'), { code: 'HPE_HEADER_OVERFLOW' });

/**
 * Nobody is there, or he has not finished to greet. An answer would wait for the end of a slow handshake, and then be read as that to
 * the client's first request, which is good.
 */
const withoutAnswer = new Set(['ECONNRESET', 'ERR_TLS_HANDSHAKE_TIMEOUT']);

const statusOf: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
  HPE_CHUNK_EXTENSIONS_OVERFLOW: '413 Request Entity Too Large',
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
};

/** Of a client that says http:// here. */
const inTheClear = 'ERR_SSL_HTTP_REQUEST';

/** `answer`: on its way on this connection, or owed there. Once it has begun, nothing else may be written. */
export function refuseBrokenRequest(
  error: NodeJS.ErrnoException,
  socket: Duplex,
  clock: Clock,
  answer: Pick<HttpResponse, 'headersSent' | 'req' | 'shouldKeepAlive'> | undefined,
): void {
  const { code = '' } = error;
  // as: where Node keeps the connection below TLS
  const { _parent: plain } = socket as { _parent?: Duplex };
  if (code === inTheClear && plain?.writable === true) {
    finish(plain, clock, '400 Bad Request', 'Client sent an HTTP request to an HTTPS server.\n');
    return;
  }
  // Go's connection pool opens spare connections. It could take a 408 on one of them as the
  // response to the request that it is about to send.
  const isUnused = socket instanceof Socket && socket.bytesRead === 0;
  if (answer?.headersSent === true || !socket.writable || withoutAnswer.has(code) || isUnused) {
    socket.destroy();
    return;
  }
  socket.removeAllListeners('data');
  socket.resume();
  // A request was whole, and is carried out: what is behind it, such as a body whose length was not told, does not change its answer.
  if (answer?.req?.complete === true) {
    answer.shouldKeepAlive = false;
    return;
  }
  const status = statusOf[code] ?? '400 Bad Request';
  finish(socket, clock, status, status);
}

function finish(socket: Duplex, clock: Clock, status: string, text: string): void {
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${text.length}\r\nConnection: close\r\n\r\n${text}`,
  );
  const cancel = clock.after(lingerMs, () => {
    socket.destroy();
  });
  socket.once('close', cancel);
}
