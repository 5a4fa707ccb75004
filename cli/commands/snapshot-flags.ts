// Flags of `frontdesk snapshot`. The names match etcdctl (save) and etcdutl (status, restore), and
// `save` also reads ETCDCTL_* variables.
import type { FlagValues } from '../../runtime/options/flag-parser.js';
import { integerIn, list, nonEmpty, oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { initialCluster, nonEmptyUrls } from '../../cluster/flags/parser/url-parsers.js';
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.js';

const saveFlags = {
  kubeconfig: fileFlag(
    "Administrator's kubeconfig, to take the snapshot through the API port instead of the etcd API.",
  ),
  endpoints: {
    value: 'URL',
    isRepeated: true,
    default: '127.0.0.1:2379',
    help: 'Client URL of the server to take the snapshot from.',
    parse: list,
  },
  cacert: fileFlag("CA bundle that verifies the server's certificate."),
  cert: fileFlag('Client certificate for TLS authentication.'),
  key: fileFlag('Private key for --cert.'),
  user: textFlag('NAME[:PASSWORD]', 'etcd username, optionally with :PASSWORD.'),
  password: textFlag('TEXT', 'Password for --user.'),
};

const statusFlags = {
  'write-out': {
    shorthand: 'w',
    value: 'FORMAT',
    default: 'simple',
    help: 'Output format: simple, table, json or fields.',
    parse: oneOf('simple', 'table', 'json', 'fields'),
  },
};

const restoreFlags = {
  'data-dir': textFlag(
    'DIR',
    'Data directory to create. It must be empty or absent. Defaults to NAME.etcd.',
  ),
  name: {
    value: 'NAME',
    default: 'default',
    help: 'Name of this member in --initial-cluster.',
    parse: nonEmpty,
  },
  'initial-cluster': {
    value: 'NAME=URL[,NAME=URL]',
    default: 'default=http://localhost:2380',
    help: 'Names and peer URLs of the members of the restored cluster.',
    parse: initialCluster,
  },
  'initial-cluster-token': {
    value: 'TEXT',
    default: 'etcd-cluster',
    help: 'Seed for the cluster and member IDs. It distinguishes clusters with the same URLs.',
    parse: nonEmpty,
  },
  'initial-advertise-peer-urls': {
    value: 'URL[,URL]',
    default: 'http://localhost:2380',
    help: 'Peer URLs of this member. They must match its entry in --initial-cluster.',
    parse: nonEmptyUrls,
  },
  'skip-hash-check': switchFlag(
    'Skip the SHA-256 check. Required for a db file copied from a data directory.',
  ),
  'bump-revision': {
    value: 'COUNT',
    default: '0',
    help: 'Amount to add to the revision, so that clients never see it decrease. Requires --mark-compacted.',
    parse: integerIn(0, 1e12),
  },
  'mark-compacted': switchFlag(
    'Compact up to the bumped revision, so that watchers must relist. Requires --bump-revision.',
  ),
};

export type SaveFlags = FlagValues<typeof saveFlags>;
export type RestoreFlags = FlagValues<typeof restoreFlags>;

export const flagsBySubcommand = { save: saveFlags, status: statusFlags, restore: restoreFlags };

/** The flags of all three subcommands. A flag has the same meaning wherever it appears. */
export const snapshotFlags = { ...saveFlags, ...statusFlags, ...restoreFlags };
