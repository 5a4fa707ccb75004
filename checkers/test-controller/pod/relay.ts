// Copies connections from one socket to another. Unix sockets carry them across a network namespace.
import { once, setMaxListeners } from 'node:events';
import { connect, createServer, type ListenOptions, type NetConnectOpts } from 'node:net';

export interface Relay {
  /** Zero for a Unix socket. */
  readonly port: number;
  close(): void;
}

export async function startRelay(from: ListenOptions, to: NetConnectOpts): Promise<Relay> {
  const closed = new AbortController();
  setMaxListeners(0, closed.signal);
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const upstream = connect({ ...to, allowHalfOpen: true, noDelay: true });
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
    close: () => {
      server.close();
      closed.abort();
    },
  };
}
