// A relay listens on one address, and forwards each connection to another. With --as-pod, the
// controller can have its own network namespace, which only a Unix socket can cross. It then
// reaches the API server through two relays: from TCP to a Unix socket, and from there to TCP.
import { once, setMaxListeners } from 'node:events';
import { connect, createServer, type ListenOptions, type NetConnectOpts } from 'node:net';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Relay {
  /** The TCP port on which it listens, or 0 if it listens on a Unix socket. */
  readonly port: number;
  /** Refuses new connections, and leaves the open ones alone. */
  stopListening(): void;
  close(): void;
}

/** @param to The destination, or a function that chooses one for each connection. */
export async function startRelay(
  from: ListenOptions,
  to: NetConnectOpts | (() => NetConnectOpts),
): Promise<Relay> {
  const closed = new AbortController();
  // Each open connection adds a listener, so their number has no limit.
  setMaxListeners(0, closed.signal);
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const upstream = connect({
      ...(typeof to === 'function' ? to() : to),
      allowHalfOpen: true,
      noDelay: true,
    });
    const destroy = (): void => {
      closed.signal.removeEventListener('abort', destroy);
      client.destroy();
      upstream.destroy();
    };
    closed.signal.addEventListener('abort', destroy);
    client.on('error', destroy).on('close', destroy).pipe(upstream);
    upstream.on('error', destroy).pipe(client);
  });
  await once(server.listen(from), 'listening');
  const address = server.address();
  return {
    port: typeof address === 'object' && address !== null ? address.port : 0,
    stopListening: () => server.close(),
    close: () => {
      server.close();
      closed.abort();
    },
  };
}
