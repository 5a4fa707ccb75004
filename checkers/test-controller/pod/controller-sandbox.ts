// Starts the controller in a sandbox, for --as-pod and --pod-program. The sandbox's network has no
// route to the host, so relays carry two kinds of connections over Unix sockets: those to the API
// server, and those to the controller's webhooks.
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { bundlePath } from '../../../apiserver/paths.ts';
import { startRelay, type Relay } from './relay.ts';
import type { SandboxInput } from './sandbox-main.ts';
import { sandboxCommand, type Mount, type SandboxNetwork } from './sandbox.ts';

/** The directory of the relays' sockets, relative to the run's directory, and in the sandbox. */
const sockets = { source: 'sockets', target: '/run/frontdesk' };
/** The socket that leads to the API server, relative to the run's directory. */
export const apiSocketPath = `${sockets.source}/api`;

export class ControllerSandbox {
  readonly #directory: string;
  readonly #network: SandboxNetwork | undefined;
  readonly #relays: Relay[] = [];
  readonly #exposedPorts = new Set<number>();
  /**
   * The open directory of the relays' sockets. The path of a Unix socket has at most 107 bytes, so it
   * is given as /proc/self/fd/FD/NAME.
   */
  readonly #socketsFd: number;
  #apiPort = 0;
  #isClosed = false;

  /**
   * @param directory The run's own directory.
   * @param network With --pod-program, the controller's place in the Pods' network.
   */
  constructor(directory: string, network?: SandboxNetwork) {
    this.#directory = directory;
    this.#network = network;
    mkdirSync(join(directory, sockets.source), { recursive: true });
    this.#socketsFd = openSync(join(directory, sockets.source), 'r');
  }

  /** Returns the port on this machine's loopback interface that leads to a port of the sandbox. */
  async expose(port: number): Promise<number> {
    this.#exposedPorts.add(port);
    const relay = await startRelay(
      { host: '127.0.0.1', port: 0 },
      { path: this.#socketPath(port) },
    );
    this.#relays.push(relay);
    return relay.port;
  }

  /** Makes the API server's loopback URL work in the sandbox too. */
  async relayApi(url: string): Promise<void> {
    this.#apiPort = Number(new URL(url).port);
    const apiServer = { host: '127.0.0.1', port: this.#apiPort };
    this.#relays.push(await startRelay({ path: this.#socketPath('api') }, apiServer));
  }

  /**
   * Wraps the user's command as `bwrap OPTIONS -- node sandbox-main.cjs COMMAND_AS_JSON`.
   * @param args Further arguments from a manifest. Unlike the command, they make no path visible.
   */
  wrap(
    command: readonly string[],
    args: readonly string[] = [],
    mounts: readonly Mount[] = [],
  ): string[] {
    const input: SandboxInput = {
      api: { port: this.#apiPort, socket: `${sockets.target}/api` },
      exposed: [...this.#exposedPorts].map((port) => ({
        port,
        socket: `${sockets.target}/${port}`,
      })),
      command: [...command, ...args],
    };
    // Each thread makes it costlier to see whether the controller is busy, and a relay needs few.
    const main = [process.execPath, '--v8-pool-size=1', bundlePath('sandbox-main.cjs')];
    const source = join(this.#directory, sockets.source);
    const sandbox = sandboxCommand({
      mounts: [...mounts, { source, target: sockets.target, isReadOnly: false }],
      mentions: this.#textsWithNeededPaths(main, command),
      network: this.#network,
    });
    return [...sandbox, ...main, JSON.stringify(input)];
  }

  /**
   * In the sandbox, /tmp and /run start empty. A host's entry in them is visible only if one of the
   * returned texts mentions it. For example, `--config=/tmp/build/a.yaml` keeps /tmp/build visible.
   */
  #textsWithNeededPaths(main: readonly string[], command: readonly string[]): string[] {
    // A relative path, such as `bin/manager`, may also lead into /tmp.
    const absolutePaths = [...main, this.#directory, '.', ...command].map((word) => resolve(word));
    const variableValues = Object.values(process.env).map(String);
    return [...absolutePaths, ...command, ...variableValues];
  }

  #socketPath(name: string | number): string {
    return `/proc/self/fd/${this.#socketsFd}/${name}`;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const relay of this.#relays) relay.close();
    closeSync(this.#socketsFd);
  }
}
