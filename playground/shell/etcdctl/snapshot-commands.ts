// The commands of the page's etcdctl and etcdutl that save, read and restore a snapshot.
import { describeBackup } from '../../../cli/commands/snapshot-table.ts';
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { openBytes } from '../../../store/backup/byte-source.ts';
import { statusOfSource } from '../../../store/backup/status.ts';
import { etcdManifestPath } from '../etcd-pod.ts';
import { command } from './command.ts';
import { EtcdctlError } from './errors.ts';
import { integerIn } from '../../../cluster/flags/parser/value-parsers.ts';

function fileOf([file, extra]: readonly string[], error: string): string {
  if (file === undefined || extra !== undefined) throw new EtcdctlError('badArguments', error);
  return file;
}

const save = command({
  usage: 'FILE',
  summary: 'Save a snapshot of the store.',
  flags: {},
  async run({ positionals }, { client, files, stdout }) {
    const file = fileOf(positionals, 'snapshot save expects one argument');
    if (client.endpoints.length > 1)
      throw new EtcdctlError(
        'interrupted',
        `snapshot must be requested to one selected node, not multiple [${client.endpoints.join(' ')}]`,
      );
    for await (const snapshot of client.stream('snapshot', undefined)) files.write(file, snapshot);
    stdout(`Snapshot saved at ${file}\n`);
    return 0;
  },
});

const status = command({
  usage: 'FILE',
  summary: 'Print the hash, revision, key count and size of a snapshot.',
  flags: {},
  hasTable: true,
  async run({ positionals }, { files, output, stdout }) {
    const file = fileOf(positionals, 'snapshot status requires exactly one argument');
    const result = await statusOfSource(openBytes(file, files.read(file)));
    stdout(`${describeBackup(result, output.format)}\n`);
    return 0;
  },
});

const keepsMembers = 'Ignored, because the playground keeps its members.';

/** The flags that a real restore needs. The command says which of them it has ignored. */
const ignoredFlags = {
  name: textFlag('NAME', keepsMembers),
  'initial-cluster': textFlag('LIST', keepsMembers),
  'initial-advertise-peer-urls': textFlag('LIST', keepsMembers),
  'skip-hash-check': switchFlag('Ignored, because every snapshot here has a hash.'),
};

const restore = command({
  usage: 'FILE [--data-dir DIR]',
  summary: 'Restore a snapshot, and restart the members with it.',
  flags: {
    'data-dir': textFlag('DIR', 'Data directory to create. It must be empty or absent.'),
    'bump-revision': {
      ...textFlag('COUNT', 'Raise the revision by this much.'),
      parse: integerIn(0, 1e12),
    },
    'mark-compacted': switchFlag('Compact up to the raised revision, so that watchers list again.'),
    'initial-cluster-token': textFlag('TEXT', 'Token from which the new IDs are derived.'),
    ...ignoredFlags,
  },
  async run({ flags, positionals }, { host, files, stdout, stderr }) {
    const file = fileOf(positionals, 'snapshot restore requires exactly one argument');
    const {
      'bump-revision': bumpRevision = 0,
      'initial-cluster-token': clusterToken = 'etcd-cluster',
    } = flags;
    const isBumped = bumpRevision > 0;
    if (isBumped !== (flags['mark-compacted'] === true))
      throw new EtcdctlError(
        'badArguments',
        '--bump-revision and --mark-compacted must be used together',
      );
    const dataDir = flags['data-dir'] ?? `${flags.name ?? 'default'}.etcd`;
    const snapshot = files.read(file);
    if (files.has(dataDir) || files.list(dataDir).length > 0)
      throw new Error(
        `data-dir "${dataDir}" not empty or could not be read; move it aside, or name another`,
      );
    const database = `${dataDir}/member/snap/db`;
    files.checkName(database);
    stdout(`${await host.restoreSnapshot(snapshot, file, { bumpRevision, clusterToken })}\n`);
    files.write(database, snapshot);
    const ignored = Object.entries(flags)
      .filter(([name, value]) => name in ignoredFlags && Boolean(value))
      .map(([name]) => `--${name}`);
    if (ignored.length > 0) stderr(`Note: the playground has ignored ${ignored.join(', ')}.\n`);
    stderr(
      `Note: the members have restarted with this data. A real restore only writes ${dataDir}. ` +
        `You then stop the API servers, set the hostPath of etcd-data in ${etcdManifestPath} ` +
        'to that directory, wait until the kubelet has restarted etcd, and start them again.\n',
    );
    return 0;
  },
});

export const snapshotCommands = {
  'snapshot save': save,
  'snapshot status': status,
  'snapshot restore': restore,
};
