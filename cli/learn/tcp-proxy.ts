// A TCP proxy that gives clients one stable address. It forwards each connection to a running
// member, preferably the leader, and does not terminate TLS.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export class TcpProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(choosePort: () => number | undefined) {
    this.#server = createServer((client) => {
      const port = choosePort();
      if (port === undefined) {
        client.destroy();
        return;
      }
      this.#pipeBothWays(client, connect(port, '127.0.0.1'));
    });
  }

  /**
   * @param choosePort Returns the backend port for a new connection, or undefined if no member runs.
   */
  static async listen(choosePort: () => number | undefined): Promise<TcpProxy> {
    const proxy = new TcpProxy(choosePort);
    proxy.#server.listen(0, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port; // Safe because the server listens on TCP.
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #pipeBothWays(client: Socket, member: Socket): void {
    for (const [socket, other] of [
      [client, member],
      [member, client],
    ] as const) {
      this.#sockets.add(socket);
      socket.setNoDelay(true);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        this.#sockets.delete(socket);
        other.destroy();
      });
      socket.pipe(other);
    }
  }
}
