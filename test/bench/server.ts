// A server under test: its processes, its files and a client. CPU time and memory are read from
// /proc, so the benchmark needs Linux.
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createCa, createServerCertificate } from '../../apiserver/pki/certificates.ts';
import { freePorts } from '../support/network/free-ports.ts';
import type { Case } from './case.ts';
import { Client, tokens } from './client.ts';
import type { Endpoint } from './http2-client.ts';

/** One column of the report. */
export interface Target {
  readonly name: string;
  readonly kind: 'frontdesk' | 'real' | 'bare';
  readonly isCurrentBuild?: boolean;
  readonly version: string;
  /** The checkout of a build of frontdesk. */
  readonly directory?: string;
  /** Where to write the CPU profiles of measured intervals. */
  readonly profileDirectory?: string | undefined;
  /** Runs the store without an API server, and takes etcd's flags. */
  readonly storeCommand?: readonly string[];
  /** Starts one API server. `flags` has --etcd-servers if it must use a real etcd. */
  launch(server: Server, flags: readonly string[]): void;
}

export interface Usage {
  readonly elapsedMs: number;
  readonly cpuMs: number;
}

const validity = { notBeforeMs: Date.now() - 86_400_000, notAfterMs: Date.now() + 86_400_000 };
const ca = createCa('bench-ca', validity);
const serving = createServerCertificate(ca, 'bench', ['127.0.0.1'], validity);
export const msPerClockTick = 10;
/** A server is idle if it uses less than a twentieth of a core in an interval of this length. */
const idleIntervalMs = 150;
const maxIdleIntervals = 10;

const running = new Set<Server>();
process.once('exit', () => {
  for (const server of running) server.stop();
});

interface CpuAccount {
  /** The last time that was read for each thread, including those that have exited. */
  readonly msByThread: Map<string, number>;
  /** The time that threads used between their last reading and their exit. */
  unseenMs: number;
}

const cpuAccounts = new WeakMap<ChildProcess, CpuAccount>();

/** The times of threads are precise. The process's total is in ticks, but it misses no thread. */
export function readCpuMs(child: ChildProcess): number {
  const { pid } = child;
  const account = cpuAccounts.getOrInsert(child, { msByThread: new Map(), unseenMs: 0 });
  const fields = fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  for (const thread of fs.readdirSync(`/proc/${pid}/task`)) {
    try {
      const stat = fs.readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8');
      account.msByThread.set(thread, parseInt(stat) / 1e6);
    } catch {
      // The thread has just exited.
    }
  }
  const threadsMs = sum([...account.msByThread.values()]);
  const totalMs = (Number(fields[11]) + Number(fields[12])) * msPerClockTick;
  account.unseenMs = Math.max(account.unseenMs, totalMs - threadsMs);
  return threadsMs + account.unseenMs;
}

function readStatusBytes({ pid }: ChildProcess, field: string): number {
  const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)![1]) * 1024;
}

export const readRssBytes = (child: ChildProcess): number => readStatusBytes(child, 'VmRSS');

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

const freeUrls = async (count: number): Promise<string[]> =>
  (await freePorts(count)).map((port) => `http://127.0.0.1:${port}`);

/** Returns the flags of each member of a new cluster. frontdesk and etcd take the same ones. */
async function createPeerFlags(memberCount: number): Promise<string[][]> {
  const urls = await freeUrls(memberCount);
  const cluster = urls.map((url, at) => `member-${at}=${url}`).join();
  return urls.map((url, at) => [
    `--name=member-${at}`,
    `--listen-peer-urls=${url}`,
    `--initial-advertise-peer-urls=${url}`,
    `--initial-cluster=${cluster}`,
  ]);
}

async function waitUntilReady(probe: Client): Promise<void> {
  await retry(() => probe.getText('/readyz'));
  probe.close();
}

export class Server {
  readonly target: Target;
  readonly port: number;
  /** One for each API server. */
  readonly endpoints: readonly Endpoint[];
  /** Spreads its connections over the API servers. */
  readonly client: Client;
  readonly clientsByPort: readonly Client[];
  readonly directory = fs.mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
  /** The time from starting or restarting the first process until /readyz succeeded. */
  startMs = 0;
  /** The client URLs of the store, if it is etcd or the case asks for them. */
  etcdUrls: readonly string[] = [];
  readonly #caseName: string;
  readonly #serverProcesses: ChildProcess[] = [];
  readonly #clientProcesses: ChildProcess[] = [];

  private constructor(target: Target, ports: readonly number[], caseName: string) {
    this.target = target;
    this.port = ports[0]!;
    this.endpoints = ports.map((port) => ({ port, ca: ca.certificate }));
    this.client = new Client(ports, ca.certificate);
    this.clientsByPort = ports.map((port) => new Client([port], ca.certificate));
    this.#caseName = caseName;
    running.add(this);
  }

  /** Starts a server with an empty data directory and waits until it is ready. */
  static async start(target: Target, benchCase: Case): Promise<Server> {
    const { name, flags = [], storeFlags = [], serversOnEtcd, isReplicated } = benchCase;
    const usesEtcd = target.kind === 'real' || serversOnEtcd !== undefined;
    const memberCount = isReplicated ? 3 : 1;
    const ports = await freePorts(usesEtcd ? (serversOnEtcd ?? 1) : memberCount);
    const server = new Server(target, ports, name);
    if (benchCase.isStoreOnly) {
      const url = await server.#startEtcd(1, storeFlags, target.storeCommand);
      await retry(async () => assert((await fetch(`${url}/health`)).ok));
      return server;
    }
    const { admin, user } = tokens;
    const users = `${admin},${admin},1,system:masters\n${user},${user},2\n`;
    const commonFlags = [
      '--bind-address=127.0.0.1',
      `--tls-cert-file=${server.writeFile('serving.crt', serving.certificate)}`,
      `--tls-private-key-file=${server.writeFile('serving.key', serving.key)}`,
      `--token-auth-file=${server.writeFile('tokens.csv', users)}`,
    ];
    // Without a controller manager, kube-apiserver has no default ServiceAccount for Pods.
    if (!benchCase.admitsServiceAccounts)
      commonFlags.push('--disable-admission-plugins=ServiceAccount');
    if (target.kind === 'frontdesk' && !target.isCurrentBuild)
      commonFlags.push(...(benchCase.earlierBuildFlags ?? []));
    const startedMs = performance.now();
    if (!usesEtcd) commonFlags.push(...storeFlags);
    else commonFlags.push(`--etcd-servers=${await server.#startEtcd(memberCount, storeFlags)}`);
    if (!usesEtcd && benchCase.servesEtcdApi) {
      server.etcdUrls = await freeUrls(1);
      commonFlags.push(`--listen-client-urls=${server.etcdUrls.join()}`);
    }
    const peerFlags = isReplicated && !usesEtcd ? await createPeerFlags(memberCount) : [];
    for (const [at, port] of ports.entries()) {
      target.launch(server, [
        ...commonFlags,
        `--secure-port=${port}`,
        ...(peerFlags[at] ?? []),
        ...flags,
      ]);
      // A member becomes ready only with a quorum.
      if (peerFlags.length === 0) await waitUntilReady(server.clientsByPort[at]!);
    }
    if (peerFlags.length > 0) await Promise.all(server.clientsByPort.map(waitUntilReady));
    server.startMs = performance.now() - startedMs;
    await retry(() => server.client.getText('/api/v1/namespaces/default'));
    return server;
  }

  /** Returns the path of the file. */
  writeFile(name: string, content: string): string {
    const path = join(this.directory, name);
    fs.writeFileSync(path, content);
    return path;
  }

  /** Writes the administrator's kubeconfig and returns its path. */
  writeKubeconfig(): string {
    const cluster = {
      server: `https://127.0.0.1:${this.port}`,
      'certificate-authority': this.writeFile('ca.crt', ca.certificate),
    };
    const kubeconfig = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'bench',
      clusters: [{ name: 'bench', cluster }],
      users: [{ name: 'bench', user: { token: tokens.admin } }],
      contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench' } }],
    };
    return this.writeFile('bench.kubeconfig', JSON.stringify(kubeconfig));
  }

  /** Starts a process whose CPU time and memory count as the server's. */
  spawnServer(command: string, args: readonly string[]): void {
    const hasProfiler = this.target.profileDirectory !== undefined;
    this.#serverProcesses.push(this.#spawn(command, args, hasProfiler));
  }

  /** Starts a process that is not measured and is stopped with the server. */
  spawnClient(command: string, args: readonly string[]): void {
    this.#clientProcesses.push(this.#spawn(command, args, false));
  }

  cpuMs(): number {
    return sum(this.#serverProcesses.map(readCpuMs));
  }

  rssBytes(): number {
    return sum(this.#serverProcesses.map(readRssBytes));
  }

  /** Unlike `rssBytes`, this leaves out mapped files, such as the database. */
  anonymousBytes(): number {
    return sum(this.#serverProcesses.map((child) => readStatusBytes(child, 'RssAnon')));
  }

  /** Returns the disk space of the backend's file, which has the same name in frontdesk and etcd. */
  databaseBytes(): number {
    const paths = fs.readdirSync(this.directory, { recursive: true, encoding: 'utf8' });
    const databases = paths.filter((path) => path.endsWith('member/snap/db'));
    return sum(databases.map((path) => fs.statSync(join(this.directory, path)).blocks * 512));
  }

  /** Waits for the work that follows a load, such as backend commits and garbage collection. */
  async waitUntilIdle(): Promise<void> {
    for (let interval = 0; interval < maxIdleIntervals; interval++) {
      const beforeMs = this.cpuMs();
      await sleep(idleIntervalMs);
      if (this.cpuMs() - beforeMs < idleIntervalMs / 20) return;
    }
  }

  /**
   * Measures `work`. The CPU time and a CPU profile, if requested, continue until the server is idle.
   */
  async measure(work: () => Promise<unknown>): Promise<Usage> {
    await this.#callProfiler('start');
    const [cpuBeforeMs, startedMs] = [this.cpuMs(), performance.now()];
    await work();
    const elapsedMs = performance.now() - startedMs;
    await this.waitUntilIdle();
    const cpuMs = this.cpuMs() - cpuBeforeMs;
    await this.#callProfiler('stop');
    return { elapsedMs, cpuMs };
  }

  /** Stops the server's processes, including etcd, and starts them on their data. */
  async restart(): Promise<void> {
    for (const client of [this.client, ...this.clientsByPort]) client.close();
    const children = [...this.#serverProcesses];
    for (const child of children.toReversed()) {
      child.removeAllListeners('exit').kill('SIGTERM');
      await once(child, 'exit');
    }
    this.#serverProcesses.length = 0;
    const startedMs = performance.now();
    for (const { spawnfile, spawnargs } of children)
      this.spawnServer(spawnfile, spawnargs.slice(1));
    await Promise.all(this.endpoints.map(({ port, ca }) => waitUntilReady(new Client([port], ca))));
    this.startMs = performance.now() - startedMs;
  }

  /** Kills the processes, because their data is discarded anyway. */
  stop(): void {
    running.delete(this);
    for (const client of [this.client, ...this.clientsByPort]) client.close();
    for (const child of [...this.#clientProcesses, ...this.#serverProcesses]) child.kill('SIGKILL');
    fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Returns the client URLs, separated by commas. */
  async #startEtcd(
    memberCount: number,
    flags: readonly string[],
    [program = 'etcd', ...args]: readonly string[] = [],
  ): Promise<string> {
    const clientUrls = await freeUrls(memberCount);
    for (const [at, peerFlags] of (await createPeerFlags(memberCount)).entries()) {
      this.spawnServer(program, [
        ...args,
        `--data-dir=etcd-data-${at}`,
        `--listen-client-urls=${clientUrls[at]}`,
        `--advertise-client-urls=${clientUrls[at]}`,
        ...peerFlags,
        ...flags,
      ]);
    }
    this.etcdUrls = clientUrls;
    return clientUrls.join();
  }

  async #callProfiler(command: 'start' | 'stop'): Promise<void> {
    const directory = this.target.profileDirectory;
    if (directory === undefined) return;
    const child = this.#serverProcesses.at(-1)!;
    child.send({ command, pathPrefix: join(directory, this.#caseName) });
    await once(child, 'message');
  }

  #spawn(command: string, args: readonly string[], hasIpc: boolean): ChildProcess {
    const logPath = join(this.directory, `${basename(command)}.log`);
    const log = fs.openSync(logPath, 'a');
    const child = spawn(command, args, {
      cwd: this.directory,
      stdio: ['ignore', log, log, hasIpc ? 'ipc' : 'ignore'],
    });
    fs.closeSync(log);
    child.once('exit', (code, signal) => {
      if (!running.has(this)) return;
      const output = fs.readFileSync(logPath, 'utf8').slice(-3000);
      throw new Error(`${command} exited with ${code ?? signal}:\n${output}`);
    });
    return child;
  }
}

/** Calls `attempt` until it succeeds, and rejects with its error after two minutes. */
export async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const waitedMs = performance.now() - startedMs;
      if (waitedMs > 120_000) throw error;
      // The interval grows with the wait, so that it adds about 2% to a measured time.
      await sleep(Math.max(4, waitedMs / 50));
    }
  }
}
