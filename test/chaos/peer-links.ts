// Peer connections that can be cut in one direction at a time. A proxy sits in front of each peer
// port and identifies the dialing member by its socket in /proc. A cut link silently stops
// delivering data. Healing closes the affected connections, because that data is lost.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { once } from 'node:events';

interface Pipe {
  readonly from: number;
  readonly to: number;
  readonly near: Socket;
  readonly far: Socket;
}

export class PeerLinks {
  readonly #proxies: readonly Server[];
  readonly #ports: readonly number[];
  readonly #pidOf: (member: number) => number | undefined;
  readonly #pipes = new Set<Pipe>();
  readonly #cut = new Set<string>();

  private constructor(
    proxies: readonly Server[],
    ports: readonly number[],
    pidOf: (member: number) => number | undefined,
  ) {
    this.#proxies = proxies;
    this.#ports = ports;
    this.#pidOf = pidOf;
  }

  /** Starts a proxy for each of `peerPorts`. `pidOf` returns a member's PID while it is running. */
  static async open(
    peerPorts: readonly number[],
    pidOf: (member: number) => number | undefined,
  ): Promise<PeerLinks> {
    const proxies = peerPorts.map(() => createServer());
    await Promise.all(proxies.map((proxy) => once(proxy.listen(0, '127.0.0.1'), 'listening')));
    const ports = proxies.map((proxy) => {
      const address = proxy.address();
      return address !== null && typeof address === 'object' ? address.port : 0;
    });
    const links = new PeerLinks(proxies, ports, pidOf);
    proxies.forEach((proxy, to) => {
      proxy.on('connection', (near) => {
        links.#join(near, to, peerPorts[to] ?? 0);
      });
    });
    return links;
  }

  /** Returns the peer URL that the member advertises. */
  urlOf(member: number): string {
    return `http://127.0.0.1:${this.#ports[member] ?? 0}`;
  }

  /** Blocks traffic in both directions on the connections that `from` opens to `to`. */
  cut(from: number, to: number): void {
    this.#cut.add(`${from} ${to}`);
    for (const pipe of this.#pipes) if (pipe.from === from && pipe.to === to) blackhole(pipe);
  }

  heal(): void {
    this.#cut.clear();
    for (const pipe of this.#pipes) if (pipe.near.isPaused()) end(pipe);
  }

  close(): void {
    for (const proxy of this.#proxies) proxy.close();
    for (const pipe of this.#pipes) end(pipe);
  }

  #join(near: Socket, to: number, port: number): void {
    const from = this.#findDialer(near);
    const far = connect(port, '127.0.0.1');
    const pipe = { from, to, near, far };
    this.#pipes.add(pipe);
    for (const socket of [near, far]) {
      socket.setNoDelay(true);
      socket.on('error', () => {
        end(pipe);
      });
      socket.on('close', () => {
        this.#pipes.delete(pipe);
        end(pipe);
      });
    }
    near.pipe(far);
    far.pipe(near);
    if (this.#cut.has(`${from} ${to}`)) blackhole(pipe);
  }

  /** Returns the member that opened the connection, or -1 if its process has exited. */
  #findDialer(near: Socket): number {
    const inode = inodeOf(near.remotePort ?? 0, near.localPort ?? 0);
    if (inode === undefined) return -1;
    return this.#ports.findIndex((_port, member) => {
      const pid = this.#pidOf(member);
      return pid !== undefined && holdsSocket(pid, inode);
    });
  }
}

function blackhole({ near, far }: Pipe): void {
  near.unpipe();
  far.unpipe();
  near.pause();
  far.pause();
}

function end({ near, far }: Pipe): void {
  near.destroy();
  far.destroy();
}

const hexPort = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');

function inodeOf(localPort: number, remotePort: number): string | undefined {
  const ends = `0100007F:${hexPort(localPort)} 0100007F:${hexPort(remotePort)} `;
  const line = readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .find((row) => row.includes(ends));
  return line?.trim().split(/\s+/)[9];
}

function holdsSocket(pid: number, inode: string): boolean {
  try {
    const dir = `/proc/${pid}/fd`;
    return readdirSync(dir).some((fd) => {
      try {
        return readlinkSync(`${dir}/${fd}`) === `socket:[${inode}]`;
      } catch {
        return false; // The descriptor was closed after it was listed.
      }
    });
  } catch {
    return false; // The process has exited.
  }
}
