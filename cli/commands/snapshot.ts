// `frontdesk snapshot save|status|restore`, compatible with the commands, flags, output and files
// of etcdctl and etcdutl.
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { UsageError } from '../../cluster/flags/config.js';
import { requireFlag, parseArguments } from '../../runtime/options/flag-parser.js';
import type { NamedPeer } from '../../cluster/flags/parser/url-parsers.js';
import {
  fetchSnapshot,
  mayBeSnapshot,
  partSuffix,
  restoreBackup,
  saveStream,
  statusOfBackup,
  EtcdUnreachableError,
} from '../../store/index.js';
import { formatBytes } from '../../runtime/text/format-bytes.js';
import { printable } from '../../runtime/text/sanitize.js';
import { ProgressLine } from '../output/progress-line.js';
import { flagsBySubcommand, type RestoreFlags, type SaveFlags } from './snapshot-flags.js';
import { describeBackup } from './snapshot-table.js';

const usage = 'expected snapshot save FILE, snapshot status FILE or snapshot restore FILE';

export async function snapshot(argv: readonly string[]): Promise<number> {
  const [subcommand, ...args] = argv;
  if (subcommand === 'save') await save(args);
  else if (subcommand === 'status') await status(args);
  else if (subcommand === 'restore') await restore(args);
  else throw new UsageError(usage);
  return 0;
}

async function save(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(
    flagsBySubcommand.save,
    argv,
    process.env,
    'ETCDCTL_',
  );
  const path = fileArgument(positionals, 'save');
  if (!existsSync(dirname(path))) throw new Error(`no such directory: ${dirname(path)}`);
  requireReplaceable(path);
  const stopListening = removeOnSignal(path + partSuffix);
  const progress = new ProgressLine(process.stderr);
  progress.update('waiting for the snapshot');
  const write: WriteSnapshot = (chunks) => saveStream(path, showProgress(chunks, progress));
  const warnings: string[] = [];
  const onWarning = (text: string): void => void warnings.push(text);
  try {
    if (flags.kubeconfig === undefined) await fetchFromEtcdApi(flags, write, onWarning);
    else await fetchFromApiServer(flags.kubeconfig, argv, write, onWarning);
  } finally {
    progress.stop();
    stopListening();
  }
  for (const warning of warnings) process.stderr.write(`warning: ${printable(warning)}\n`);
  process.stdout.write(`Snapshot saved at ${path}\n`);
}

function requireReplaceable(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (stats.isDirectory()) throw new Error(`${path} is a directory`);
  if (!stats.isFile() || !mayBeSnapshot(path))
    throw new Error(`${path} exists and is not a snapshot; name another file, or delete it first`);
}

/** Deletes the file before a signal ends the process. Returns a function that stops listening. */
function removeOnSignal(path: string): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    rmSync(path, { force: true });
    process.kill(process.pid, signal);
  };
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  return () => void process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
}

type WriteSnapshot = (chunks: AsyncIterable<Uint8Array>) => Promise<unknown>;

async function* showProgress(
  chunks: AsyncIterable<Uint8Array>,
  progress: ProgressLine,
): AsyncIterable<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    progress.update(`received ${formatBytes(bytes)}`);
    yield chunk;
  }
}

async function fetchFromApiServer(
  kubeconfig: string,
  argv: readonly string[],
  write: WriteSnapshot,
  onWarning: (text: string) => void,
): Promise<void> {
  // Only the arguments count, because a shell may export ETCDCTL_* variables for etcdctl.
  const etcdFlag = Object.keys(flagsBySubcommand.save).find(
    (name) => name !== 'kubeconfig' && argv.some((word) => word.split('=')[0] === `--${name}`),
  );
  if (etcdFlag) throw new UsageError(`--kubeconfig cannot be used with --${etcdFlag}`);
  const { StoreClient } = await import('../client/store-client.js');
  await new StoreClient(kubeconfig).snapshot(write, onWarning);
}

async function fetchFromEtcdApi(
  flags: SaveFlags,
  write: WriteSnapshot,
  onWarning: (text: string) => void,
): Promise<void> {
  const [endpoint, ...others] = flags.endpoints ?? [];
  if (endpoint === undefined || others.length > 0)
    throw new UsageError(
      'a snapshot is taken from one server: specify exactly one URL in --endpoints',
    );
  const tls = readTlsFiles(flags);
  const user = parseCredentials(flags);
  const options = { endpoints: [endpoint], ...(tls && { tls }), ...(user && { user }) };
  await write(fetchSnapshot(options, onWarning)).catch((error: unknown) => {
    if (!(error instanceof EtcdUnreachableError)) throw error;
    const advice =
      "frontdesk serve opens etcd's API with --listen-client-urls, or use --kubeconfig";
    throw new Error(`${error.message}; ${advice}`, { cause: error });
  });
}

async function status(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.status, argv);
  const result = await statusOfBackup(fileArgument(positionals, 'status'));
  process.stdout.write(`${describeBackup(result, requireFlag(flags, 'write-out'))}\n`);
}

async function restore(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.restore, argv);
  const file = fileArgument(positionals, 'restore');
  const bumpRevision = requireFlag(flags, 'bump-revision');
  const isBumped = bumpRevision > 0;
  if (isBumped !== (flags['mark-compacted'] === true))
    throw new UsageError('--bump-revision and --mark-compacted must be used together');
  const name = requireFlag(flags, 'name');
  // As in etcdutl, the default data directory is named after the member.
  const dataDir = flags['data-dir'] ?? `${name}.etcd`;
  const result = await restoreBackup({
    file,
    dataDir,
    name,
    initialCluster: checkedInitialCluster(flags, name),
    clusterToken: requireFlag(flags, 'initial-cluster-token'),
    skipHashCheck: flags['skip-hash-check'] === true,
    bumpRevision,
  });
  const { revision, members, unknownBuckets } = result;
  for (const bucket of unknownBuckets)
    process.stderr.write(`skipped bucket ${bucket}, which etcd 3.6 does not have\n`);
  for (const warning of result.warnings) process.stderr.write(`warning: ${warning}\n`);
  if (result.isDatabaseFile)
    process.stderr.write(
      `${file} is a database at revision ${revision - bumpRevision}: any later writes, which only its write-ahead log had, are lost\n`,
    );
  const ids = `member ${result.memberId.toString(16)} of cluster ${result.clusterId.toString(16)}`;
  const count = members.length === 1 ? '1 member' : `${members.length} members`;
  process.stdout.write(`Restored revision ${revision} into ${dataDir}: ${ids}, ${count}\n`);
}

function fileArgument(words: readonly string[], subcommand: string): string {
  const [file, ...others] = words;
  if (file === undefined || others.length > 0)
    throw new UsageError(`snapshot ${subcommand} takes one file`);
  return file;
}

/** Returns --initial-cluster, after checking that it lists this member's advertised peer URLs. */
function checkedInitialCluster(flags: RestoreFlags, name: string): readonly NamedPeer[] {
  const cluster = requireFlag(flags, 'initial-cluster');
  const advertised = requireFlag(flags, 'initial-advertise-peer-urls');
  const listed = cluster.find((peer) => peer.name === name);
  if (!listed) throw new UsageError(`--initial-cluster has no member named ${name}`);
  if (listed.peerUrls.join() !== advertised.join()) {
    throw new UsageError(
      `--initial-cluster has ${name}=${listed.peerUrls.join(',')} but --initial-advertise-peer-urls is ${advertised.join(',')}`,
    );
  }
  return cluster;
}

function readTlsFiles(flags: SaveFlags): { ca?: Buffer; cert?: Buffer; key?: Buffer } | undefined {
  const { cacert, cert, key } = flags;
  if ((cert === undefined) !== (key === undefined))
    throw new UsageError('--cert and --key must be used together');
  if (cacert === undefined && cert === undefined) return undefined;
  return {
    ...(cacert !== undefined && { ca: readFileSync(cacert) }),
    ...(cert !== undefined && { cert: readFileSync(cert) }),
    ...(key !== undefined && { key: readFileSync(key) }),
  };
}

/** Accepts `--user name:password`, or `--user name` with --password. */
function parseCredentials({
  user,
  password,
}: SaveFlags): { name: string; password: string } | undefined {
  if (user === undefined) {
    if (password !== undefined) throw new UsageError('--password needs --user');
    return undefined;
  }
  if (password !== undefined) return { name: user, password };
  const colon = user.indexOf(':');
  if (colon < 0) throw new UsageError('missing password: use --user NAME:PASSWORD or --password');
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}
