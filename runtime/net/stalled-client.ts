// Aborts a call whose client has stopped sending its request or reading its response, to free its
// memory. An idle stream with no buffered data is not affected. Neither is an unread HTTP/2 stream
// while its connection sends other data, because Node.js measures progress for the whole session.
import type { ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { wrappedStreamOf } from './socket-internals.ts';
import { systemTimer } from '../time/timer.ts';

/**
 * Node may take twice this long to detect the timeout. The kernel buffers megabytes for a slow
 * client and accepts more only after a third has been read, which is once a minute at 20 KB/s.
 */
export const defaultStallTimeoutMs = 60_000;

/** How long the reset of a stream may take if the server needs the stream's memory. */
export const evictionGraceMs = 1_000;

/** An HTTP/2 stream, or an HTTP/1 or HTTP/2 response. */
interface TimedWritable {
  readonly writableLength: number;
  setTimeout(afterMs: number): unknown;
  on(event: 'timeout', listener: () => void): unknown;
}

/** `isReceiving` returns true while the server is waiting for the rest of a request. */
export function abortOnStall(
  response: TimedWritable,
  afterMs: number,
  abort: () => void,
  isReceiving?: () => boolean,
): void {
  response.setTimeout(afterMs);
  // A listener passed to setTimeout would fire only once, and a watch goes idle many times.
  response.on('timeout', () => {
    if (response.writableLength > 0 || isReceiving?.() === true) abort();
  });
}

/** `session.socket` forbids destroy(), and destroying the session waits for the blocked write. */
const destroyKey = Symbol('destroy');
type DestroyableSocket = Duplex & { [destroyKey]?: () => void };

/** Call this for each HTTP/2 connection, so that `resetSlowStream` can close it. */
export function allowForcedClose(socket: DestroyableSocket): void {
  socket[destroyKey] = () => socket.destroy();
}

/**
 * Resets a stream. If the client has stopped reading its socket, the reset cannot be sent either,
 * so the whole connection is closed after `graceMs`.
 */
export function resetSlowStream(stream: ServerHttp2Stream, code: number, graceMs: number): void {
  const socket = stream.session?.socket;
  const connection: DestroyableSocket | undefined = socket && (wrappedStreamOf(socket) ?? socket);
  const destroy = connection?.[destroyKey];
  if (destroy) stream.once('close', systemTimer.after(graceMs, destroy));
  stream.close(code);
}
