// Runs a real etcd from the PATH on free ports with its own data directory, and detects readiness
// from its log. It can be terminated (SIGTERM), killed (SIGKILL) or paused (SIGSTOP). Register
// tests that need it with describeWithEtcd.
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { missingEtcdPrograms } from './describe-with-etcd.ts';
import type { Output } from './kubectl.ts';
import { program } from '../program.ts';
import { freePorts } from '../network/free-ports.ts';

/** Paths of PEM files. The server requires client certificates that are signed by `ca`. */
export interface EtcdTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface EtcdOptions {
  /** Additional etcd flags. */
  readonly args?: readonly string[];
  /** Requires TLS for client connections. */
  readonly tls?: EtcdTls;
  /** A data directory that `stop` keeps. Default: a temporary directory that `stop` removes. */
  readonly dataDir?: string;
  /**
   * The command that precedes the flags, such as `frontdeskEtcd`. Default: `etcd` from the PATH.
   */
  readonly program?: readonly string[];
  /**
   * Uses short election timeouts and no fsync, so that etcd starts in 0.1 s. False selects the etcd
   * defaults. Default: true.
   */
  readonly isQuick?: boolean;
  /** Returns the URL at which the other members reach a member's peer port, such as a proxy's. */
  readonly advertisePeer?: (port: number) => Promise<string>;
}

/**
 * Only single members use these, because such short timeouts cause leader churn on a busy machine.
 */
const quickFlags = ['--heartbeat-interval=20', '--election-timeout=200', '--unsafe-no-fsync'];
const clusterFlags = ['--heartbeat-interval=100', '--election-timeout=1000', '--unsafe-no-fsync'];
const startTimeoutMs = 20_000;

/** The command that runs `frontdesk etcd` instead of etcd. */
export const frontdeskEtcd: readonly string[] = [process.execPath, program, 'etcd'];

interface MemberConfig {
  readonly program: readonly string[];
  readonly name: string;
  readonly dataDir: string;
  readonly ownsDataDir: boolean;
  readonly endpoint: string;
  readonly flags: readonly string[];
  readonly tls: EtcdTls | undefined;
}

export class EtcdProcess {
  readonly #config: MemberConfig;
  #running: Running;

  private constructor(config: MemberConfig, running: Running) {
    this.#config = config;
    this.#running = running;
  }

  /** Starts a single-member cluster. */
  static async start(options: EtcdOptions = {}): Promise<EtcdProcess> {
    const [only] = await startMembers(1, options);
    if (only === undefined) throw new Error('no member');
    return only;
  }

  /** Starts one member. Only startMembers calls this. */
  static async launch(config: MemberConfig): Promise<EtcdProcess> {
    return new EtcdProcess(config, await launch(config));
  }

  /** The client URL, http(s)://127.0.0.1:PORT. It does not change on restart. */
  get endpoint(): string {
    return this.#config.endpoint;
  }

  get dataDir(): string {
    return this.#config.dataDir;
  }

  get name(): string {
    return this.#config.name;
  }

  get child(): ChildProcess {
    return this.#running.child;
  }

  /**
   * Suspends the process and leaves its connections open. Waits until it has stopped, because
   * SIGSTOP takes effect asynchronously.
   */
  async pause(): Promise<void> {
    this.child.kill('SIGSTOP');
    while (!(await isStopped(this.child))) continue;
  }

  resume(): void {
    this.child.kill('SIGCONT');
  }

  /** Sends SIGKILL and keeps the data directory for `restart`. */
  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.#running.exited;
  }

  /** Sends SIGTERM and keeps the data directory for `restart`. */
  async terminate(): Promise<void> {
    this.child.kill('SIGTERM');
    this.child.kill('SIGCONT');
    await this.#running.exited;
  }

  /** Kills the process if it is running, and starts it with the same data directory and ports. */
  async restart(): Promise<void> {
    await this.kill();
    this.#running = await launch(this.#config);
  }

  /**
   * Kills the process and removes a temporary data directory. A graceful shutdown is unnecessary
   * because the data is no longer used.
   */
  async stop(): Promise<void> {
    await this.kill();
    if (this.#config.ownsDataDir) await rm(this.dataDir, { recursive: true, force: true });
  }
}

/** Starts a cluster of `size` members. */
export function startEtcdCluster(
  size = 3,
  options: Omit<EtcdOptions, 'dataDir'> = {},
): Promise<readonly EtcdProcess[]> {
  return startMembers(size, options);
}

/** Runs `etcdctl ARGS` against the endpoints. Never rejects. */
export function etcdctl(
  args: readonly string[],
  endpoints: readonly string[],
  tls?: EtcdTls,
  input = '',
): Promise<Output> {
  const flags = [`--endpoints=${endpoints.join(',')}`];
  if (tls) flags.push(`--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`);
  return run('etcdctl', [...flags, ...args], input);
}

/** Runs `etcdutl ARGS`, or `etcdctl ARGS` if there is no etcdutl, as in etcd 3.4. Never rejects. */
export function etcdutl(args: readonly string[]): Promise<Output> {
  return run(missingEtcdPrograms(['etcdutl']).includes('etcdutl') ? 'etcdctl' : 'etcdutl', args);
}

function run(command: string, args: readonly string[], input = ''): Promise<Output> {
  return new Promise((resolve) => {
    const child = execFile(
      command,
      args,
      { timeout: 30_000, maxBuffer: 2 ** 28 },
      (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
        resolve({ code, stdout, stderr });
      },
    );
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}

/** The version of the etcd on the PATH, such as `[3, 4, 23]`. Empty if there is none. */
export function etcdVersion(): readonly number[] {
  if (missingEtcdPrograms().length > 0) return [];
  const output = execFileSync('etcd', ['--version']).toString();
  const version = /etcd Version: (\d+)\.(\d+)\.(\d+)/.exec(output);
  if (!version) throw new Error(`etcd --version said ${output}`);
  return version.slice(1).map(Number);
}

interface Running {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;
}

async function startMembers(size: number, options: EtcdOptions): Promise<readonly EtcdProcess[]> {
  // Another process can take a free port before etcd binds it, so retry with new ports.
  for (let attempt = 1; ; attempt++) {
    const configs = await createMemberConfigs(size, options);
    const results = await Promise.allSettled(configs.map((config) => EtcdProcess.launch(config)));
    const members = results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    if (members.length === size) return members;
    await Promise.all(members.map((member) => member.kill()));
    await Promise.all(configs.map(removeIfOwned));
    const failure = results.find((one) => one.status === 'rejected');
    const why: unknown = failure?.reason;
    if (attempt >= 5 || !String(why).includes('address already in use')) throw why;
  }
}

async function createMemberConfigs(
  size: number,
  options: EtcdOptions,
): Promise<readonly MemberConfig[]> {
  const ports = await freePorts(2 * size);
  const scheme = options.tls ? 'https' : 'http';
  const members = [];
  for (let i = 0; i < size; i++) {
    const [clientPort = 0, peerPort = 0] = ports.slice(2 * i);
    const listenUrl = `http://127.0.0.1:${peerPort}`;
    const peerUrl = (await options.advertisePeer?.(peerPort)) ?? listenUrl;
    const endpoint = `${scheme}://127.0.0.1:${clientPort}`;
    members.push({ name: `m${i + 1}`, endpoint, listenUrl, peerUrl });
  }
  const cluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const timing = options.isQuick === false ? [] : size === 1 ? quickFlags : clusterFlags;
  return Promise.all(
    members.map(async ({ name, endpoint, listenUrl, peerUrl }) => ({
      program: options.program ?? ['etcd'],
      name,
      endpoint,
      dataDir: options.dataDir ?? (await mkdtemp(join(tmpdir(), 'frontdesk-etcd-'))),
      ownsDataDir: options.dataDir === undefined,
      tls: options.tls,
      flags: [
        `--listen-peer-urls=${listenUrl}`,
        `--initial-advertise-peer-urls=${peerUrl}`,
        `--initial-cluster=${cluster}`,
        ...timing,
        ...(options.args ?? []),
      ],
    })),
  );
}

async function launch(config: MemberConfig): Promise<Running> {
  const { program, name, dataDir, endpoint, flags, tls } = config;
  const [command = 'etcd', ...commandArgs] = program;
  const secure = tls
    ? [
        `--cert-file=${tls.cert}`,
        `--key-file=${tls.key}`,
        `--trusted-ca-file=${tls.ca}`,
        '--client-cert-auth',
      ]
    : [];
  const args = [`--name=${name}`, `--data-dir=${dataDir}`, '--logger=zap', '--log-outputs=stderr'];
  const child = spawn(
    command,
    [
      ...commandArgs,
      ...args,
      `--listen-client-urls=${endpoint}`,
      `--advertise-client-urls=${endpoint}`,
      ...secure,
      ...flags,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  const exited = killOnExit(child);
  await readyToServe(child, exited);
  return { child, exited };
}

/** Kills the child when the test process exits, so that an aborted run leaves no etcd behind. */
async function killOnExit(child: ChildProcess): Promise<void> {
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  await once(child, 'close');
  process.removeListener('exit', kill);
}

async function readyToServe(child: ChildProcess, exited: Promise<void>): Promise<void> {
  const { stderr } = child;
  if (stderr === null) throw new Error('etcd has no stderr');
  let logOutput = '';
  const ready = new Promise<void>((resolve) => {
    const onData = (chunk: Buffer): void => {
      logOutput += chunk.toString();
      // Earlier log lines appear before all ports are bound. These appear when clients are served.
      if (!/serving client (traffic|requests)|ready to serve client requests/.test(logOutput))
        return;
      stderr.removeListener('data', onData);
      stderr.resume();
      resolve();
    };
    stderr.on('data', onData);
  });
  const ended = exited.then(() => {
    throw new Error(`etcd ended before it was ready: ${logOutput.slice(-2000)}`);
  });
  ended.catch(() => undefined);
  const tooLate = new AbortController();
  const late = new Promise<never>((_resolve, reject) => {
    const timer = AbortSignal.timeout(startTimeoutMs);
    const fail = (): void => {
      if (tooLate.signal.aborted) return;
      child.kill('SIGKILL');
      reject(new Error(`etcd was not ready after ${startTimeoutMs} ms: ${logOutput.slice(-2000)}`));
    };
    timer.addEventListener('abort', fail, { once: true });
  });
  late.catch(() => undefined);
  await Promise.race([ready, ended, late]);
  tooLate.abort();
}

async function removeIfOwned({ ownsDataDir, dataDir }: MemberConfig): Promise<void> {
  if (ownsDataDir) await rm(dataDir, { recursive: true, force: true });
}

/** Returns true if ps reports the state T (stopped). */
function isStopped({ pid = 0 }: ChildProcess): Promise<boolean> {
  return new Promise((resolve, reject) => {
    execFile('ps', ['-o', 'state=', '-p', String(pid)], (error, stdout) => {
      if (error) reject(new Error(`ps does not know process ${pid}`, { cause: error }));
      else resolve(stdout.trim().startsWith('T'));
    });
  });
}
