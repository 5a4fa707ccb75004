// A TCP proxy that gives clients one stable address. It forwards each connection to a running
// member, preferably the leader, and does not terminate TLS.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** @param choosePort Returns the port for a new connection, or undefined if no member runs. */
export async function startTcpProxy(
  choosePort: () => number | undefined,
): Promise<{ readonly port: number; readonly close: () => void }> {
  const sockets = new Set<Socket>();
  const pipe = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.setNoDelay(true);
    from.on('error', () => undefined);
    from.on('close', () => {
      sockets.delete(from);
      to.destroy();
    });
    from.pipe(to);
  };
  const server = createServer((client) => {
    const port = choosePort();
    if (port === undefined) {
      client.destroy();
      return;
    }
    const member = connect(port, '127.0.0.1');
    pipe(client, member);
    pipe(member, client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, close }; // Safe because it listens on TCP.
}
