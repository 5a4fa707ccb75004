// `frontdesk learn` runs a local cluster, with one process and WAL per member, and the console that
// visualizes it. Ctrl-C stops everything and removes the data, unless --data-dir is set.
import { existsSync, rmSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ConsoleServer } from '../../console/console-server.ts';
import { UsageError } from '../../cluster/flags/config.ts';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';
import { parseArguments, requireFlag } from '../../runtime/options/flag-parser.ts';
import { connectEtcd, ensureDirectory, type KeyValueStore } from '../../store/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { stopWithTimeout, waitForShutdownOrHangup } from '../process/signals.ts';
import { learnFlags } from './flags.ts';
import { createProcessControl } from './console-adapter.ts';
import { freePorts } from '../../runtime/net/free-ports.ts';
import { startTcpProxy } from './tcp-proxy.ts';
import { isStandalone } from '../process/own-command.ts';
import { MemberPortInUseError, MemberProcess, type MemberAddresses } from './member-process.ts';
import { createLocalHost } from '../client/local-host.ts';
import {
  readServerUrl,
  saveSnapshot,
  sendToConsole,
  writeConsoleAddress,
} from './console-address.ts';
import { runControlCommand } from './control-commands.ts';
import type { ListedMember, MemberState } from '../../console/events.ts';
import { formatEncryptionConfig } from '../../console/lessons/encryption-config.ts';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.ts';
import { protectStdout } from '../../runtime/files/protect-secret.ts';
import {
  checkReplaceable,
  withUserEntries,
} from '../../cluster/server/certs/replaceable-kubeconfig.ts';

const connectTimeoutMs = 60_000;
const historyCheckMs = 10_000;
const maxStartAttempts = 3;
/** A member that has just been killed can still write its files or, on Windows, lock them. */
const removal = { recursive: true, force: true, maxRetries: 5 };

export async function learn(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseArguments(learnFlags, argv, process.env);
  if (positionals.length > 0)
    return runControlCommand(positionals, createLocalHost(), {
      send: sendToConsole,
      readServerUrl,
      writeFile,
      saveSnapshot,
    });
  const shutdownRequested = waitForShutdownOrHangup();
  process.stderr.write('Starting the cluster...\n');
  for (let attempt = 1; ; attempt++) {
    try {
      await runCluster(flags, shutdownRequested);
      return 0;
    } catch (error) {
      if (!(error instanceof MemberPortInUseError)) throw error;
      // A data directory records the ports, so another attempt would use the same ones.
      if (flags['data-dir'] !== undefined || attempt === maxStartAttempts) throw error;
      process.stderr.write(`${error.message}. Starting again with other ports...\n`);
    }
  }
}

async function runCluster(flags: Flags, shutdownRequested: Promise<void>): Promise<void> {
  const dataDirFlag = flags['data-dir'];
  const dir =
    dataDirFlag === undefined
      ? await mkdtemp(join(tmpdir(), 'frontdesk-learn-'))
      : resolve(dataDirFlag);
  requireOwnDirectory(dir);
  await checkReplaceable(join(dir, 'kubeconfig'), dir, 'choose another --data-dir');
  ensureDirectory(dir, 0o777);
  const cleanups: (() => Promise<void> | void)[] = [];
  if (dataDirFlag === undefined) cleanups.push(() => rm(dir, removal));
  try {
    const starting = startLearnCluster(dir, Number(requireFlag(flags, 'members')), flags, cleanups);
    // The result is the instructions to print, or undefined if a signal arrived during startup.
    const text = await Promise.race([starting, shutdownRequested]);
    if (text !== undefined) {
      // The console's link has a token.
      protectStdout();
      process.stdout.write(text);
      await shutdownRequested;
    }
  } finally {
    await stopWithTimeout(async () => {
      for (const close of cleanups.reverse()) await close();
    });
  }
}

/** The lessons would replace a server's kubeconfig, or a page.json that they did not write. */
function requireOwnDirectory(dir: string): void {
  if (existsSync(join(dir, 'members.json'))) return;
  const foreign = ['member/wal', 'page.json'].find((name) => existsSync(join(dir, name)));
  if (foreign !== undefined)
    throw new UsageError(`${join(dir, foreign)} is not from learn; choose another --data-dir`);
}

type Flags = ReturnType<typeof parseArguments<typeof learnFlags>>['flags'];

/**
 * Starts the cluster and resolves to the instructions to print. Each started component is added to
 * `cleanups`, even if a later step fails.
 */
async function startLearnCluster(
  dir: string,
  count: number,
  flags: Flags,
  cleanups: (() => Promise<void> | void)[],
): Promise<string> {
  let consoleServer: ConsoleServer | undefined = undefined;
  // The members inherit this variable, and a flag would override it.
  const hasUserKeys = Boolean(process.env['FRONTDESK_ENCRYPTION_PROVIDER_CONFIG']);
  const serverFlags = [...simulationFlags(flags)];
  if (!hasUserKeys) {
    const file = join(dir, 'lesson-encryption.json');
    await writeFile(file, formatEncryptionConfig({ encrypts: false }));
    serverFlags.push(`--encryption-provider-config=${file}`);
  }
  const members = await createMembers(dir, count, serverFlags, (member, state) => {
    consoleServer?.publish({ type: 'state', at: systemClock.now(), member, state });
  });
  ignoreInGit(dir, [...writtenNames.learn, ...writtenNames.kubeconfig]);
  cleanups.push(async () => {
    await Promise.all(members.map((member) => member.stop()));
  });
  cleanUpOnExit(members, flags['data-dir'] === undefined ? dir : undefined);
  if (flags['simulated-nodes'] === undefined)
    for (const member of members) member.sendCommand({ type: 'controllers', isRunning: false });
  await startMembers(members);
  const endpoints = members.map(({ addresses }) => addresses.clientUrl);
  const store = await connectEtcd({ endpoints, connectTimeoutMs });
  cleanups.push(() => store.close());
  const { securePort, clientPort } = await startProxies(members, cleanups);
  const kubeconfig = await writeKubeconfig(dir, members, securePort);
  const etcdEndpoint = `http://127.0.0.1:${clientPort}`;
  consoleServer = await ConsoleServer.listen({
    port: requireFlag(flags, 'console-port'),
    store,
    keyRoot: '/registry',
    links: members,
    clock: systemClock,
    mayControl: true,
    processes: createProcessControl(members, store, await connectToEach(members, cleanups)),
    hasLog: true,
    hasUserKeys,
    hasSimulation: flags['simulated-nodes'] !== 0,
    alwaysRecord: true,
    kubeconfigPath: kubeconfig,
    etcdEndpoint,
    shell: terminalShell().name,
  });
  publishStoppedMembers(members, consoleServer);
  const link = consoleServer.newLink();
  const cookie = consoleServer.newCookie();
  cleanups.push(consoleServer.close.bind(consoleServer));
  cleanups.push(limitHistorySize(store, requireFlag(flags, 'history-bytes')));
  await writeConsoleAddress(dir, {
    url: new URL('/', link).href,
    cookie,
    serverUrl: `https://127.0.0.1:${securePort}`,
    etcdEndpoint,
  });
  return formatInstructions(link, kubeconfig, etcdEndpoint, count);
}

/** Waits only for the voters, because an earlier run may have left a member removed or half added. */
async function startMembers(members: readonly MemberProcess[]): Promise<void> {
  const reported = new Promise<readonly ListedMember[]>((onMembership) => {
    for (const member of members) member.onMembership = onMembership;
  });
  const starts = new Map(members.map((member) => [member.name, member.start()]));
  const waitForVoters = async (): Promise<void> => {
    for (const { name, hasStarted, isLearner } of await reported)
      if (hasStarted && !isLearner) await starts.get(name);
  };
  await Promise.race([Promise.all(starts.values()), waitForVoters()]);
}

function publishStoppedMembers(members: readonly MemberProcess[], server: ConsoleServer): void {
  for (const { name: member, state } of members)
    if (state !== 'running')
      server.publish({ type: 'state', at: systemClock.now(), member, state });
}

/** Connects at startup, because a new client waits for a leader, which a cut-off member lacks. */
async function connectToEach(
  members: readonly MemberProcess[],
  cleanups: (() => Promise<void> | void)[],
): Promise<(member: MemberProcess) => Promise<KeyValueStore>> {
  const stores = new Map<string, KeyValueStore>();
  const storeOf = async ({ name, addresses }: MemberProcess): Promise<KeyValueStore> => {
    const known = stores.get(name);
    if (known !== undefined) return known;
    const store = await connectEtcd({ endpoints: [addresses.clientUrl], connectTimeoutMs });
    cleanups.push(() => store.close());
    stores.set(name, store);
    return store;
  };
  for (const member of members) if (member.state === 'running') await storeOf(member);
  return storeOf;
}

/** Heartbeats are off, so that the store changes only when the user causes it. */
const simulationFlags = ({ 'simulated-nodes': count = 1 }: Flags): readonly string[] =>
  count === 0 ? [] : [`--simulated-nodes=${count}`, '--controllers=*,-node-heartbeat'];

/** Also cleans up when the graceful shutdown is cut short, as by a second Ctrl-C. */
function cleanUpOnExit(members: readonly MemberProcess[], dir: string | undefined): void {
  process.once('exit', () => {
    for (const member of members) member.kill();
    if (dir !== undefined) rmSync(dir, removal);
  });
}

/**
 * Starts one proxy for the Kubernetes API and one for the etcd API, so that clients keep working
 * when a member is killed.
 */
async function startProxies(
  members: readonly MemberProcess[],
  cleanups: (() => void)[],
): Promise<{ readonly securePort: number; readonly clientPort: number }> {
  const startProxy = async (portOf: (addresses: MemberAddresses) => number): Promise<number> => {
    const proxy = await startTcpProxy(() => {
      const running = members.filter(({ state }) => state === 'running');
      const [target] = running.sort((one, other) => other.ledAt - one.ledAt);
      return target && portOf(target.addresses);
    });
    cleanups.push(proxy.close);
    return proxy.port;
  };
  return {
    securePort: await startProxy((addresses) => addresses.securePort),
    clientPort: await startProxy(({ clientUrl }) => Number(new URL(clientUrl).port)),
  };
}

function formatInstructions(link: string, kubeconfig: string, etcdUrl: string, count: number) {
  const members = count === 1 ? 'One member runs' : `${count} members run`;
  return [
    `${members} on this machine. Open the console, which has the lessons:`,
    `  ${link}`,
    'Then, in another terminal:',
    `  ${terminalShell().setVariables({ KUBECONFIG: kubeconfig, ETCDCTL_ENDPOINTS: etcdUrl })}`,
    ...aliasFor(process.argv[1] ?? ''),
    '  kubectl create configmap hello --from-literal=greeting=hello',
    'If you have no kubectl, type frontdesk in its place.',
    'The link works once. `frontdesk learn link` prints another. Press Ctrl-C to stop the cluster.',
    '',
  ].join('\n');
}

/** Suggests an alias when `frontdesk` is not on the PATH, as in a clone or under npx. */
function aliasFor(program: string): readonly string[] {
  if (isStandalone() || !/node_modules|\.js$/.test(program)) return [];
  const shell = terminalShell();
  return [`  ${shell.defineAlias('frontdesk', `node ${shell.quote(program)}`)}`];
}

/**
 * Names, directories and addresses are stable across restarts, because they identify the members.
 */
async function createMembers(
  dir: string,
  count: number,
  serverFlags: readonly string[],
  onStateChange: (name: string, state: MemberState) => void,
): Promise<readonly MemberProcess[]> {
  const addresses = await loadMemberAddresses(dir, count);
  const initialCluster = addresses.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  return addresses.map(
    (address) =>
      new MemberProcess(
        address,
        [
          'serve',
          `--name=${address.name}`,
          `--data-dir=${address.dataDir}`,
          `--secure-port=${address.securePort}`,
          `--listen-client-urls=${address.clientUrl}`,
          // A single member needs no peer URLs.
          ...(count === 1
            ? []
            : [`--listen-peer-urls=${address.peerUrl}`, `--initial-cluster=${initialCluster}`]),
          // The console browses the history, so `learn` compacts by size instead of by time.
          '--etcd-compaction-interval=0',
          // The lessons take their own snapshots, and say which files hold a Secret.
          '--snapshot-interval=0s',
          '--enable-test-controls',
          '--ready-format=json',
          '--exit-with-parent',
          ...serverFlags,
        ],
        (state) => {
          onStateChange(address.name, state);
        },
      ),
  );
}

async function loadMemberAddresses(
  dir: string,
  count: number,
): Promise<readonly MemberAddresses[]> {
  const file = join(dir, 'members.json');
  const saved = await readFile(file, 'utf8').catch(() => undefined);
  if (saved !== undefined) {
    // Safe because this function wrote the file.
    const addresses = JSON.parse(saved) as readonly MemberAddresses[];
    if (addresses.length !== count)
      throw new UsageError(
        `${dir} holds a cluster of ${addresses.length}: --members=${addresses.length}`,
      );
    return addresses.map((address) => ({ ...address, dataDir: join(dir, address.name) }));
  }
  const ports = await freePorts(3 * count);
  const addresses = Array.from({ length: count }, (_, index): MemberAddresses => {
    const [securePort = 0, peerPort = 0, clientPort = 0] = ports.slice(3 * index, 3 * index + 3);
    const name = `member-${index + 1}`;
    return {
      name,
      dataDir: join(dir, name),
      securePort,
      peerUrl: `http://127.0.0.1:${peerPort}`,
      clientUrl: `http://127.0.0.1:${clientPort}`,
    };
  });
  await writeFile(file, `${JSON.stringify(addresses, undefined, 2)}\n`);
  return addresses;
}

/** Copies the first member's kubeconfig and points it at the proxy. */
async function writeKubeconfig(
  dir: string,
  members: readonly MemberProcess[],
  port: number,
): Promise<string> {
  const [first] = members;
  if (first === undefined) throw new Error('there is no member');
  const text = await readFile(join(first.addresses.dataDir, 'kubeconfig'), 'utf8');
  const path = join(dir, 'kubeconfig');
  const memberAddress = `127.0.0.1:${first.addresses.securePort}`;
  const proxied = text.replaceAll(memberAddress, `127.0.0.1:${port}`);
  const edits = await checkReplaceable(path, dir);
  await writeFile(path, withUserEntries(proxied, edits), { mode: 0o600 });
  return path;
}

/** The number of revisions that is always retained, regardless of object size. */
const minRevisions = 1_000;

/** Compacts the older half of the revisions when the store exceeds `maxBytes`. */
function limitHistorySize(store: KeyValueStore, maxBytes: number): () => void {
  let cancel = (): void => undefined;
  const check = async (): Promise<void> => {
    const { sizeBytes, inUseBytes = sizeBytes, revision, compactRevision } = await store.status();
    if (inUseBytes <= maxBytes || revision - compactRevision < 2 * minRevisions) return;
    await store.compact(Math.floor((Math.max(1, compactRevision) + revision) / 2));
  };
  const scheduleCheck = (): void => {
    cancel = systemClock.after(historyCheckMs, () => {
      // Errors are ignored: without a leader, the history does not grow.
      check()
        .catch(() => undefined)
        .finally(scheduleCheck);
    });
  };
  scheduleCheck();
  return () => {
    cancel();
  };
}
