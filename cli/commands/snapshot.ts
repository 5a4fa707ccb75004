// `frontdesk snapshot`. Its subcommands save, status and restore are compatible with the flags, output
// and files of etcdctl and etcdutl, and `key` creates the cluster's recovery key.
import { UsageError } from '../../cluster/flags/config.ts';
import { requireFlag, parseArguments } from '../../runtime/options/flag-parser.ts';
import type { NamedPeer } from '../../cluster/flags/parser/url-parsers.ts';
import {
  describeExistingKey,
  restoreBackup,
  statusOfBackup,
  type ClusterStatus,
} from '../../store/index.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { flagsBySubcommand, type RestoreFlags } from './snapshot-flags.ts';
import { saveSnapshotFile } from './snapshot-save.ts';
import { describeBackup } from './snapshot-table.ts';

const usage =
  'expected snapshot save FILE, snapshot status FILE, snapshot restore FILE or snapshot key';

export async function snapshot(argv: readonly string[]): Promise<number> {
  const [subcommand, ...args] = argv;
  if (subcommand === 'save') await save(args);
  else if (subcommand === 'status') await status(args);
  else if (subcommand === 'restore') await restore(args);
  else if (subcommand === 'key') await createKey(args);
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
  await saveSnapshotFile(fileArgument(positionals, 'save'), flags, argv);
}

/** The private half is generated here, and never reaches a server. */
async function createKey(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.key, argv);
  if (positionals.length > 0)
    throw new UsageError('snapshot key takes no arguments: it prints the key');
  const { StoreClient } = await import('../client/store-client.ts');
  const { formatSealingKey, generateSealingKey } =
    await import('../../apiserver/pki/sealing-key.ts');
  const key = generateSealingKey();
  const client = new StoreClient(flags.kubeconfig);
  const isForced = flags.force === true;
  checkKeyCanBeSet(await client.status(), isForced);
  // The cluster must not seal snapshots to a key that a full disk or a closed pipe has lost.
  await writeOutput('-', `${formatSealingKey('recovery', key)}\n`, { holdsSecrets: true });
  const outcome = await client.setRecoveryKey(key.publicKey, isForced);
  if (outcome.result !== 'done')
    throw new Error(`the printed key ${key.id} could not be set: ${outcome.reason}`);
  process.stderr.write(
    `From now on, snapshots carry the server's keys, sealed to the recovery key ${key.id}.\n` +
      'It cannot be shown again. Keep it apart from the servers and their snapshots.\n',
  );
}

/** The server decides. This only keeps a key that it would refuse from being printed. */
function checkKeyCanBeSet({ hasQuorum, recoveryKeyId }: ClusterStatus, isForced: boolean): void {
  if (!hasQuorum) throw new Error('cannot set a recovery key: this member has no quorum');
  if (typeof recoveryKeyId === 'string' && !isForced)
    throw new Error(`cannot set a recovery key: ${describeExistingKey(printable(recoveryKeyId))}`);
}

async function status(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.status, argv);
  const result = await statusOfBackup(fileArgument(positionals, 'status'));
  const format = requireFlag(flags, 'write-out');
  process.stdout.write(`${describeBackup(result, format)}\n`);
  // These two formats have etcdutl's columns, which scripts read by position.
  if (format === 'simple' || format === 'table')
    process.stderr.write(`${describeSealedKeys(result.recoveryKeyId)}\n`);
}

const describeSealedKeys = (recoveryKeyId: string | undefined): string =>
  recoveryKeyId === undefined
    ? 'It has no sealed keys. Snapshots have them after frontdesk snapshot key.'
    : `It has the server's keys, sealed to the recovery key ${printable(recoveryKeyId)}.`;

async function restore(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.restore, argv);
  const file = fileArgument(positionals, 'restore');
  const bumpRevision = requireFlag(flags, 'bump-revision');
  const isBumped = bumpRevision > 0;
  if (isBumped !== (flags['mark-compacted'] ?? isBumped))
    throw new UsageError(
      '--bump-revision and --mark-compacted must be used together. To do neither, pass only --bump-revision=0',
    );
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
  process.stdout.write(
    'This restores only the store. To bring back a server with its keys, use frontdesk recover --from.\n',
  );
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
