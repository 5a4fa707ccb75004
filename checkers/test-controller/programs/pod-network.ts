// The network of one run: a user, network and PID namespace with a bridge. Each Pod, and the
// controller, has a further network namespace with a link to that bridge. Nothing links the bridge to
// the host or to another run, and none of this needs root.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundlePath } from '../../../apiserver/paths.ts';
import { Command } from '../../command.ts';
import type { Mount, SandboxNetwork } from '../pod/sandbox.ts';
import {
  bridgeIp,
  clusterDomain,
  type NetworkRequest,
  type NetworkResponse,
  type ProbeRequest,
  type ServiceTable,
} from './network-protocol.ts';

/** Debian has `ip` in /usr/sbin, which only root has in PATH. */
export const networkToolsEnv = (): NodeJS.ProcessEnv => ({
  PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin`,
});

/** The words that run a command as process 1 and as root of new namespaces. */
export const unshareCommand = [
  ...['unshare', '--user', '--map-root-user', '--net'],
  ...['--pid', '--fork', '--kill-child', '--mount-proc'],
];

/** The simulation takes all addresses from this range, and those of Services from its start. */
const clusterPrefixLength = 8;
const serviceRange = '10.0.0.0/10';

/** An address always has the same MAC address, so that no ARP cache outlives a Pod with stale data. */
const macAddressOf = (ip: string): string =>
  [2, 0, ...ip.split('.').map(Number)].map((byte) => byte.toString(16).padStart(2, '0')).join(':');

/** The local route lets network-main.ts listen on any cluster IP. */
export const bridgeScript = `
ip -batch - <<END
link set lo up
link add bridge0 address ${macAddressOf(bridgeIp)} type bridge
address add ${bridgeIp}/${clusterPrefixLength} dev bridge0
link set bridge0 up
route add local ${serviceRange} dev lo
END
`;

/**
 * Runs in a new network namespace with the arguments LINK, MAC and ADDRESS, and links it to the bridge
 * in the namespace of process 1. It then prints its PID, and sleeps to keep the namespace alive. Like
 * containerd, it lets any user listen on the ports below 1024, unless /proc/sys is read-only.
 */
export const joinScript = `
ip -batch - <<END
link set lo up
link add eth0 address $2 type veth peer name $1 netns 1
address add $3/${clusterPrefixLength} dev eth0
link set eth0 up
END
nsenter --target 1 --net ip link set $1 master bridge0 up
echo 0 > /proc/sys/net/ipv4/ip_unprivileged_port_start || true
echo joined $$
exec sleep infinity
`;

export interface HostOptions {
  readonly ip: string;
  readonly hostname: string;
  /** The Kubernetes namespace, which starts the DNS search path. */
  readonly namespace: string;
  /** With a subdomain, the host's full name is `HOSTNAME.SUBDOMAIN.NAMESPACE.svc.cluster.local`. */
  readonly subdomain?: string | undefined;
}

/** The network namespace of a Pod or of the controller. */
export interface Host extends SandboxNetwork {
  /** Removes the namespace and its link, once no other process uses them. */
  leave(): Promise<unknown>;
}

export class PodNetwork {
  readonly #directory: string;
  readonly #main: ChildProcess;
  /** Resolves to the reason when network-main.ts has ended. */
  readonly #ended: Promise<string>;
  /** The callbacks of the requests that await a response, by their IDs. */
  readonly #pending = new Map<number, (error: string | undefined) => void>();
  #lastRequestId = 0;
  #hostCount = 0;

  /** @param directory The run's own directory, to which the paths of a route are relative. */
  static async open(directory: string): Promise<PodNetwork> {
    const network = new PodNetwork(directory);
    const error = await network.#send({ type: 'start' });
    if (error === undefined) return network;
    await network.close();
    throw new Error(`cannot create the Pod network: ${error}`);
  }

  private constructor(directory: string) {
    this.#directory = directory;
    const main = [process.execPath, bundlePath('network-main.cjs')];
    const [program = '', ...args] = [
      ...unshareCommand,
      'sh',
      '-ec',
      `${bridgeScript} exec "$@"`,
      'sh',
      ...main,
    ];
    // It has its own process group, so that Ctrl-C lets frontdesk end the run in order.
    this.#main = spawn(program, args, {
      cwd: directory,
      env: networkToolsEnv(),
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#main.on('message', ({ id, error }: NetworkResponse) => this.#pending.get(id)?.(error));
    let stderr = '';
    this.#main.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    this.#main.on('error', ({ message }) => (stderr += message));
    this.#ended = new Promise((resolve) => {
      this.#main.once('close', () => {
        const reason = stderr.trim() || 'its process has ended';
        for (const respond of this.#pending.values()) respond(reason);
        resolve(reason);
      });
    });
  }

  /** Replaces the DNS records and the routes of cluster IPs. Calls must not overlap. */
  async serve(table: ServiceTable): Promise<void> {
    const error = await this.#send({ type: 'serve', table });
    if (error !== undefined) throw new Error(`cannot update the Pod network: ${error}`);
  }

  /** Resolves to the reason for which the probe has failed, or to undefined if it has succeeded. */
  readonly probe = (probe: ProbeRequest): Promise<string | undefined> =>
    this.#send({ type: 'probe', probe });

  #send(request: NetworkRequest): Promise<string | undefined> {
    if (!this.#main.connected) return this.#ended;
    const id = ++this.#lastRequestId;
    return new Promise<string | undefined>((resolve) => {
      this.#pending.set(id, resolve);
      this.#main.send({ id, request });
    }).finally(() => this.#pending.delete(id));
  }

  /** Creates a network namespace with the given address. */
  async join(options: HostOptions): Promise<Host> {
    const { ip, hostname } = options;
    const link = `host${++this.#hostCount}`;
    const files = writeResolverFiles(join(this.#directory, 'hosts', link), options);
    const script = ['sh', '-ec', joinScript, 'sh', link, macAddressOf(ip), ip];
    const output: string[] = [];
    return new Promise((resolve, reject) => {
      const onLine = (line: string): void => {
        output.push(line);
        const pid = /^joined (\d+)$/.exec(line)?.[1];
        if (pid === undefined) return;
        const enter = [...this.#enter, 'nsenter', '--target', pid, '--net'];
        resolve({ enter, hostname, files, leave: () => holder.kill() });
      };
      const holder = new Command([...this.#enter, 'unshare', '--net', ...script], {
        env: networkToolsEnv(),
        output: { type: 'lines', onLine },
      });
      void holder.ended.then(({ description }) => {
        reject(
          new Error(
            `cannot add ${hostname} to the Pod network: ${output.join(' ') || description}`,
          ),
        );
      });
    });
  }

  /**
   * The words that run a command in the run's namespaces. `unshare` itself stays outside the PID
   * namespace that it has created for its children.
   */
  get #enter(): string[] {
    const pid = String(this.#main.pid);
    const namespaces = ['--user', '--mount', '--net', `--pid=/proc/${pid}/ns/pid_for_children`];
    return ['nsenter', '--target', pid, '--preserve-credentials', ...namespaces];
  }

  /** Ends every process in the run's namespaces, with which the kernel removes those. */
  async close(): Promise<void> {
    this.#main.kill('SIGKILL');
    await this.#ended;
  }
}

/** See https://kubernetes.io/docs/concepts/services-networking/dns-pod-service. */
function writeResolverFiles(
  directory: string,
  { ip, hostname, namespace, subdomain }: HostOptions,
): Mount[] {
  const domain = `${namespace}.svc.${clusterDomain}`;
  const names = subdomain ? `${hostname}.${subdomain}.${domain} ${hostname}` : hostname;
  const files = {
    'resolv.conf': `nameserver ${bridgeIp}\nsearch ${domain} svc.${clusterDomain} ${clusterDomain}\noptions ndots:5\n`,
    hosts: `127.0.0.1 localhost\n::1 localhost\n${ip} ${names}\n`,
    // The host's own file may send names that end in .local to multicast DNS.
    'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\n',
  };
  mkdirSync(directory, { recursive: true });
  return Object.entries(files).map(([name, text]) => {
    const source = join(directory, name);
    writeFileSync(source, text);
    return { source, target: `/etc/${name}`, isReadOnly: true };
  });
}
