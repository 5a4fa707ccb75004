// Opens a socket to an API server. The timeouts are those of client-go.
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { ServerEndpoint } from '../../apiserver/kubeconfig/connection.js';
import type { Timer } from '../../runtime/timer.js';

const connectTimeoutMs = 30_000;
/** The kernel accepts connections for a frozen server, so the handshake is the first sign of it. */
const handshakeTimeoutMs = 10_000;
const keepAliveIdleMs = 30_000;

export interface DialOptions {
  readonly server: ServerEndpoint;
  /** Undefined for an http:// server. */
  readonly tls: ConnectionOptions | undefined;
  readonly timer: Timer;
  readonly signal: AbortSignal;
}

/** Resolves when the socket is connected and the TLS handshake, if any, is complete. */
export async function dial({ server, tls, timer, signal }: DialOptions): Promise<Socket> {
  const { host, port, url } = server;
  const socket = tls ? connectTls({ ...tls, host, port }) : connectTcp({ host, port });

  async function waitFor(event: string, timeoutMs: number, step: string): Promise<void> {
    const cancel = timer.after(timeoutMs, () => {
      socket.destroy(new Error(`${step} ${url.host} timed out after ${timeoutMs / 1000}s`));
    });
    await once(socket, event, { signal }).finally(cancel);
  }

  try {
    await waitFor('connect', connectTimeoutMs, 'connecting to');
    if (tls) await waitFor('secureConnect', handshakeTimeoutMs, 'the TLS handshake with');
  } catch (error) {
    socket.destroy();
    throw error;
  }
  return socket.setNoDelay(true).setKeepAlive(true, keepAliveIdleMs);
}
