// A TCP proxy that injects network faults without closing connections. `silent` drops all data, and
// a connection that has lost data stays silent afterwards. `partitioned` also hides that
// the client has closed a connection. `garbled` drops every other byte.
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export type NetworkFault = 'silent' | 'partitioned' | 'garbled';

export class FaultyPort {
  fault: NetworkFault | undefined;
  /** The number of accepted connections. `ended` counts those that the client has closed. */
  accepted = 0;
  ended = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server, fault: NetworkFault | undefined) {
    this.#server = server;
    this.fault = fault;
  }

  static async open(target: number, fault?: NetworkFault): Promise<FaultyPort> {
    const server = createServer();
    const port = new FaultyPort(server, fault);
    server.on('connection', (near) => {
      port.#join(near, connect(target, '127.0.0.1'));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return port;
  }

  get url(): string {
    const address = this.#server.address();
    return `http://127.0.0.1:${address !== null && typeof address === 'object' ? address.port : 0}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #join(near: Socket, far: Socket): void {
    this.accepted++;
    const state = { isDead: false };
    near.once('close', () => {
      this.ended++;
      if (this.fault !== 'partitioned') far.destroy();
    });
    far.once('close', () => {
      if (!state.isDead && this.fault !== 'silent') near.destroy();
    });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(from);
      from.on('error', () => undefined);
      from.on('data', (bytes) => {
        state.isDead ||= this.fault === 'silent' || this.fault === 'partitioned';
        if (!state.isDead) to.write(this.fault ? bytes.filter((_, i) => i % 2 === 0) : bytes);
      });
    }
  }
}
