// Opens a socket to an API server. The timeouts are those of client-go.
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { ServerEndpoint } from '../../apiserver/kubeconfig/connection.ts';
import { forwardAbort } from '../../runtime/concurrency/forward-abort.ts';
import { openTunnel } from '../../runtime/net/proxy.ts';
import type { Timer } from '../../runtime/time/timer.ts';
import { connectionLostError, isReset } from './connection.ts';

const connectTimeoutMs = 30_000;
/** The kernel accepts connections for a frozen server, so the handshake is the first sign of it. */
export const handshakeTimeoutMs = 10_000;
const keepAliveIdleMs = 30_000;

export interface DialOptions {
  readonly server: ServerEndpoint;
  /** Undefined for an http:// server. */
  readonly tls: ConnectionOptions | undefined;
  /** Undefined for a direct connection. */
  readonly proxy: URL | undefined;
  readonly timer: Timer;
}

/** Resolves when the socket is connected and the TLS handshake, if any, is complete. */
export async function dial(
  { server, tls, proxy, timer }: DialOptions,
  signal: AbortSignal,
): Promise<Socket> {
  const { host, port, url } = server;
  const dialing = new AbortController();
  const unlink = forwardAbort(signal, dialing);

  function within<T>(timeoutMs: number, step: string, work: Promise<T>): Promise<T> {
    const cancel = timer.after(timeoutMs, () => {
      dialing.abort(new Error(`${step} timed out after ${timeoutMs / 1000}s`));
    });
    return work.finally(cancel);
  }

  let socket: Socket | undefined;
  try {
    if (proxy !== undefined) {
      const step = `connecting to ${url.host} through the proxy ${proxy.host}`;
      socket = await within(
        connectTimeoutMs,
        step,
        openTunnel(proxy, { host, port }, dialing.signal),
      );
      if (tls) socket = connectTls({ ...tls, host, socket });
    } else {
      socket = tls ? connectTls({ ...tls, host, port }) : connectTcp({ host, port });
      await within(connectTimeoutMs, `connecting to ${url.host}`, once(socket, 'connect', dialing));
    }
    if (tls) {
      const step = `the TLS handshake with ${url.host}`;
      await within(handshakeTimeoutMs, step, once(socket, 'secureConnect', dialing));
    }
  } catch (error) {
    socket?.destroy();
    dialing.signal.throwIfAborted();
    throw isReset(error) ? connectionLostError(url, error) : withClockAdvice(error, url);
  } finally {
    unlink();
  }
  // A reset can arrive before HTTP listens to the socket. HTTP then finds the socket destroyed.
  socket.on('error', () => undefined);
  return socket.setNoDelay(true).setKeepAlive(true, keepAliveIdleMs);
}

const validityProblems: ReadonlyMap<unknown, string> = new Map([
  ['CERT_NOT_YET_VALID', 'is not valid yet'],
  ['CERT_HAS_EXPIRED', 'has expired'],
]);

/** OpenSSL compares a certificate's dates with this machine's clock, and does not say so. */
function withClockAdvice(error: unknown, url: URL): unknown {
  if (!(error instanceof Error && 'code' in error)) return error;
  const problem = validityProblems.get(error.code);
  if (problem === undefined) return error;
  const now = new Date().toISOString();
  const message = `the certificate of ${url.host} ${problem} by this machine's clock (${now}), so check the clocks of both machines`;
  return Object.assign(new Error(message, { cause: error }), { code: error.code });
}
