// One port for HTTP/1 and HTTP/2: the client's first bytes (or ALPN) say which, and the connection goes to whom it is for.
// Addresses and TLS: runtime/net/listen.ts.
import type { Socket } from 'node:net';
import { systemClock, type Clock } from '../../runtime/clock.js';
import { firstBytesMs, listenTo, type ListenerTls, type Listening } from '../../runtime/net/listen.js';
import { greet, preface, read } from './http2-authority-fix.js';
import type { EtcdMetrics } from './metrics.js';

export interface ListenerOptions {
  /** For https URLs. */
  readonly tls?: ListenerTls;
  readonly clock?: Clock;
  readonly metrics: EtcdMetrics;
  /** Of each address; more are refused at once. Default 10,000. */
  readonly connectionsMax?: number;
  /** A TLS client was not let in: from where, and why. */
  readonly rejected?: (from: string, why: string) => void;
  readonly http1: (socket: Socket) => void;
  readonly http2: (socket: Socket) => void;
}

const connectionsMaxDefault = 10_000;

/** Errors: those of listenTo. */
export function listen(urls: readonly string[], options: ListenerOptions): Promise<Listening> {
  const { tls, metrics, connectionsMax = connectionsMaxDefault, rejected } = options;
  return listenTo(urls, {
    ...(tls && { tls }),
    ...(rejected && { rejected }),
    connectionsMax,
    protocols: ['h2', 'http/1.1'],
    opened: () => metrics.connections++,
    closed: () => metrics.connections--,
    dropped: () => metrics.refusedConnections++,
    serve(socket) {
      const protocol = 'alpnProtocol' in socket ? socket.alpnProtocol : false;
      if (protocol === 'h2') greetThenServe(socket, Buffer.alloc(0), options);
      else if (protocol === 'http/1.1') options.http1(socket);
      else sniff(socket, options);
    },
  });
}

/** Reads just enough to tell the protocols apart, and puts it back. */
function sniff(socket: Socket, options: ListenerOptions): void {
  let seen: Buffer = Buffer.alloc(0);
  const { clock = systemClock } = options;
  const cancel = clock.after(firstBytesMs, () => {
    socket.destroy();
  });
  const look = (): void => {
    for (let chunk = read(socket); chunk; chunk = read(socket)) seen = Buffer.concat([seen, chunk]);
    const length = Math.min(seen.length, preface.length);
    const isHttp2 = seen.subarray(0, length).equals(preface.subarray(0, length));
    if (isHttp2 && length < preface.length) return;
    cancel();
    socket.off('readable', look);
    if (isHttp2) {
      greetThenServe(socket, seen, options);
      return;
    }
    socket.unshift(seen);
    options.http1(socket);
  };
  socket.on('readable', look);
  socket.once('close', cancel);
}

const greetThenServe = (
  socket: Socket,
  seen: Buffer,
  { clock = systemClock, http2 }: ListenerOptions,
): void => {
  greet(socket, seen, clock, () => {
    http2(socket);
  });
};
