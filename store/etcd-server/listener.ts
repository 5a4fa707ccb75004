// Serves HTTP/1 and HTTP/2 on one port. ALPN or the client's first bytes select the protocol.
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import {
  firstByteTimeoutMs,
  listenTo,
  type ListenerTls,
  type Listeners,
} from '../../runtime/net/listen.ts';
import { allowForcedClose } from '../../runtime/net/stalled-client.ts';
import { AuthorityRepairStream } from './authority-repair-stream.ts';
import { preface } from './http2-authority.ts';
import { prepareHttp2Connection, read } from './http2-handover.ts';
import type { EtcdMetrics } from './metrics.ts';

export interface ListenerOptions {
  /** For https URLs. */
  readonly tls?: ListenerTls;
  readonly clock?: Clock;
  readonly metrics: EtcdMetrics;
  /**
   * The connection limit per listen address. Excess connections are closed at once. Default 10,000.
   */
  readonly maxConnections?: number;
  /** Called with the remote address and the reason when a TLS client is rejected. */
  readonly rejected?: (from: string, reason: string) => void;
  readonly http1: (socket: Socket) => void;
  readonly http2: (socket: Duplex) => void;
}

const defaultMaxConnections = 10_000;

/** @throws TypeError for an invalid URL, or a system error such as EADDRINUSE. */
export function listen(urls: readonly string[], options: ListenerOptions): Promise<Listeners> {
  const { tls, metrics, maxConnections = defaultMaxConnections, rejected } = options;
  return listenTo(urls, {
    ...(tls && { tls }),
    ...(rejected && { rejected }),
    maxConnections,
    protocols: ['h2', 'http/1.1'],
    opened: () => metrics.connections++,
    closed: () => metrics.connections--,
    dropped: () => metrics.refusedConnections++,
    serve(socket) {
      const protocol = 'alpnProtocol' in socket ? socket.alpnProtocol : false;
      if (protocol === 'h2') serveHttp2(socket, Buffer.alloc(0), options);
      else if (protocol === 'http/1.1') options.http1(socket);
      else sniff(socket, options);
    },
  });
}

/** Reads enough bytes to detect the protocol, then unshifts them. */
function sniff(socket: Socket, options: ListenerOptions): void {
  let seen: Buffer = Buffer.alloc(0);
  const { clock = systemClock } = options;
  const cancel = clock.after(firstByteTimeoutMs, () => {
    socket.destroy();
  });
  const onReadable = (): void => {
    for (let chunk = read(socket); chunk; chunk = read(socket)) seen = Buffer.concat([seen, chunk]);
    const length = Math.min(seen.length, preface.length);
    const isHttp2 = seen.subarray(0, length).equals(preface.subarray(0, length));
    if (isHttp2 && length < preface.length) return;
    cancel();
    socket.off('readable', onReadable);
    if (isHttp2) {
      serveHttp2(socket, seen, options);
      return;
    }
    socket.unshift(seen);
    options.http1(socket);
  };
  socket.on('readable', onReadable);
  socket.once('close', cancel);
}

const serveHttp2 = (
  socket: Socket,
  seen: Buffer,
  { clock = systemClock, http2 }: ListenerOptions,
): void => {
  prepareHttp2Connection(socket, seen, clock, (mayNeedRepair) => {
    const connection = mayNeedRepair ? new AuthorityRepairStream(socket) : socket;
    allowForcedClose(connection);
    http2(connection);
  });
};
