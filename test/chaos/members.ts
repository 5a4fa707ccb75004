// Runs a cluster of frontdesk processes whose peer traffic all passes through PeerLinks.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { program } from '../support/program.ts';
import { EtcdLoader } from '../bench/etcd/loader.ts';
import { PeerLinks } from './peer-links.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { until } from '../support/until.ts';

const maxLogBytes = 20_000;
const healthTimeoutMs = 30_000;
/** Attempts are 500 ms apart. */
const maxChangeAttempts = 60;

interface Layout {
  readonly dir: string;
  readonly endpoints: readonly string[];
  readonly peerPorts: readonly number[];
  readonly apiPorts: readonly number[];
  readonly serveFlags: readonly string[] | undefined;
}

const preload = (file: string): string => `--import=${new URL(file, import.meta.url).href}`;

export class Members {
  readonly size: number;
  readonly links: PeerLinks;
  readonly endpoints: readonly string[];
  /** Log lines that report different or damaged data, or a stall that no injected fault has caused. */
  readonly falseAlarms: string[] = [];
  readonly #dir: string;
  readonly #peerPorts: readonly number[];
  readonly #apiPorts: readonly number[];
  readonly #serveFlags: readonly string[] | undefined;
  readonly #running: (ChildProcess | undefined)[];
  readonly #logs: string[];
  /** Members that replaced an initial member. */
  readonly #added = new Set<number>();
  readonly #hung = new Set<number>();
  /** Processes that are expected to exit. */
  readonly #ending = new Set<ChildProcess>();
  readonly #onDeath: (member: number, log: string) => void;

  private constructor(
    layout: Layout,
    links: (pidOf: (member: number) => number | undefined) => PeerLinks,
    onDeath: (member: number, log: string) => void,
  ) {
    this.size = layout.endpoints.length;
    this.endpoints = layout.endpoints;
    this.#dir = layout.dir;
    this.#peerPorts = layout.peerPorts;
    this.#apiPorts = layout.apiPorts;
    this.#serveFlags = layout.serveFlags;
    this.#running = layout.endpoints.map(() => undefined);
    this.#logs = layout.endpoints.map(() => '');
    this.links = links((member) => this.#running[member]?.pid);
    this.#onDeath = onDeath;
  }

  /**
   * Starts the members. `onDeath` is called when one exits without having been killed. They run
   * `frontdesk serve` if `serveFlags` is given, and otherwise `frontdesk etcd`.
   */
  static async start(
    size: number,
    onDeath: (member: number, log: string) => void,
    serveFlags?: readonly string[],
  ): Promise<Members> {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-chaos-'));
    const ports = await freePorts(3 * size);
    const peerPorts = ports.slice(size, 2 * size);
    const apiPorts = ports.slice(2 * size);
    const running: { members?: Members } = {};
    const links = await PeerLinks.open(peerPorts, (member) => running.members?.pidOf(member));
    const endpoints = ports.slice(0, size).map((port) => `http://127.0.0.1:${port}`);
    const layout = { dir, endpoints, peerPorts, apiPorts, serveFlags };
    const members = new Members(layout, () => links, onDeath);
    running.members = members;
    // An uncaught error must not leave the members running.
    process.once('exit', () => {
      for (const child of members.#running) child?.kill('SIGKILL');
    });
    for (let member = 0; member < size; member++) members.launch(member);
    return members;
  }

  pidOf(member: number): number | undefined {
    return this.#running[member]?.pid;
  }

  dataDirOf(member: number): string {
    return join(this.#dir, `m${member + 1}`);
  }

  apiUrlOf(member: number): string {
    return `https://127.0.0.1:${this.#apiPorts[member]}`;
  }

  kubeconfigOf(member: number): string {
    return join(this.#dir, `kubeconfig-${member}`);
  }

  heapReportOf(member: number): string {
    return join(this.#dir, `heap-${member}`);
  }

  isRunning(member: number): boolean {
    return this.#running[member] !== undefined;
  }

  /** Returns the tail of the member's log, across restarts. */
  logOf(member: number): string {
    return this.#logs[member] ?? '';
  }

  launch(member: number): void {
    if (this.#running[member]) return;
    const cluster = this.endpoints.map((_, i) => `m${i + 1}=${this.links.urlOf(i)}`).join(',');
    const endpoint = this.endpoints[member] ?? '';
    const child = spawn(
      process.execPath,
      [
        ...this.#commandOf(member),
        `--name=m${member + 1}`,
        `--data-dir=${this.dataDirOf(member)}`,
        `--listen-client-urls=${endpoint}`,
        `--advertise-client-urls=${endpoint}`,
        `--listen-peer-urls=http://127.0.0.1:${this.#peerPorts[member] ?? 0}`,
        `--initial-advertise-peer-urls=${this.links.urlOf(member)}`,
        `--initial-cluster=${cluster}`,
        '--snapshot-count=500',
        ...(this.#added.has(member) ? ['--initial-cluster-state=existing'] : []),
      ],
      {
        stdio: ['ignore', 'ignore', 'pipe'],
        env: {
          ...process.env,
          HEAP_REPORT_FILE: this.heapReportOf(member),
          HUNG_DISK_FILE: this.#hungDiskFile(member),
        },
      },
    );
    this.#running[member] = child;
    child.stderr.on('data', (chunk: Buffer) => {
      this.#logs[member] = `${this.#logs[member] ?? ''}${chunk.toString()}`.slice(-maxLogBytes);
    });
    createInterface(child.stderr).on('line', (line) => {
      if (/hash mismatch|different history|damage/.test(line)) this.falseAlarms.push(line);
      if (line.includes('cannot serve') && !this.#hung.has(member)) this.falseAlarms.push(line);
    });
    child.once('close', () => {
      if (this.#running[member] === child) this.#running[member] = undefined;
      if (this.#ending.delete(child)) return;
      // As in etcd, an empty member exits if no peer answers, and a supervisor starts it again.
      const lastLine = this.logOf(member).trimEnd().split('\n').at(-1) ?? '';
      if (lastLine.includes('cannot fetch the members of the cluster')) this.launch(member);
      else this.#onDeath(member, this.logOf(member));
    });
  }

  #commandOf(member: number): string[] {
    if (!this.#serveFlags)
      return [preload('hung-disk.ts'), program, 'etcd', '--corrupt-check-time=1s'];
    return [
      '--expose-gc',
      preload('endurance/report-heap.ts'),
      program,
      'serve',
      `--secure-port=${this.#apiPorts[member]}`,
      `--kubeconfig=${this.kubeconfigOf(member)}`,
      ...this.#serveFlags,
    ];
  }

  async kill(member: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#running[member];
    if (!child) return;
    this.#ending.add(child);
    const closed = once(child, 'close');
    child.kill(signal);
    await closed;
  }

  /** Simulates disk loss: removes the member and adds a new one, which the caller must launch. */
  async replace(member: number): Promise<void> {
    await this.kill(member);
    // A member that has just joined may not have a data directory yet.
    await rm(this.dataDirOf(member), { recursive: true, force: true });
    const others = this.endpoints.filter((_, i) => i !== member);
    const url = this.links.urlOf(member);
    await retryChange(others, async (loader) => {
      const { members } = await loader.call('etcdserverpb.Cluster/MemberList', {});
      const old = members.find(({ peerURLs }) => peerURLs.includes(url));
      if (old) await loader.call('etcdserverpb.Cluster/MemberRemove', { ID: old.ID });
    });
    await retryChange(others, async (loader) => {
      const { members } = await loader.call('etcdserverpb.Cluster/MemberList', {});
      if (members.some(({ peerURLs }) => peerURLs.includes(url))) return;
      await loader.call('etcdserverpb.Cluster/MemberAdd', { peerURLs: [url] });
    });
    this.#added.add(member);
  }

  /** Transfers the leadership to the member. All members must be running. */
  async moveLeader(member: number): Promise<void> {
    await retryChange(this.endpoints, async (loader) => {
      const statuses = await Promise.all(
        this.endpoints.map((_, at) => loader.call('etcdserverpb.Maintenance/Status', {}, at)),
      );
      const ids = statuses.map(({ header }) => header?.member_id);
      const leader = ids.indexOf(statuses[member].leader);
      if (leader === member) return;
      await loader.call('etcdserverpb.Maintenance/MoveLeader', { targetID: ids[member] }, leader);
    });
  }

  pause(member: number): void {
    this.#running[member]?.kill('SIGSTOP');
  }

  resume(member: number): void {
    this.#running[member]?.kill('SIGCONT');
  }

  /** Resolves once the member reports that it cannot serve. */
  async hangDisk(member: number): Promise<void> {
    await this.#untilHealth(member, (reason) => reason === '');
    this.#hung.add(member);
    await writeFile(this.#hungDiskFile(member), '');
    await this.#untilHealth(member, (reason) => reason.includes('the disk has stalled'));
  }

  /** Resolves once the member is healthy. */
  async releaseDisk(member: number): Promise<void> {
    await rm(this.#hungDiskFile(member));
    await this.#untilHealth(member, (reason) => reason === '');
    this.#hung.delete(member);
  }

  #hungDiskFile(member: number): string {
    return join(this.#dir, `hung-${member}`);
  }

  async #untilHealth(member: number, matches: (reason: string) => boolean): Promise<void> {
    await until(async () => {
      const response = await fetch(`${this.endpoints[member]}/health`).catch(() => undefined);
      return response !== undefined && matches((await response.json()).reason);
    }, healthTimeoutMs);
  }

  async close(): Promise<void> {
    await Promise.all(this.endpoints.map((_, member) => this.kill(member)));
    this.links.close();
    await rm(this.#dir, { recursive: true, force: true });
  }
}

/**
 * Retries a change of members or leader, which is rejected for a few seconds after an election or
 * restart.
 */
async function retryChange(
  endpoints: readonly string[],
  change: (loader: EtcdLoader) => Promise<void>,
): Promise<void> {
  for (let triesLeft = maxChangeAttempts; ; triesLeft--) {
    const loader = new EtcdLoader(endpoints, endpoints.length);
    try {
      await change(loader);
      return;
    } catch (error) {
      if (triesLeft === 0) throw error;
      await new Promise((resolve) => setTimeout(resolve, 500));
    } finally {
      loader.close();
    }
  }
}
