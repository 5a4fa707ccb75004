// Flags of `frontdesk snapshot`. The names match etcdctl (save) and etcdutl (status, restore), and
// `save` also reads ETCDCTL_* variables.
import type { FlagValues } from '../../runtime/options/flag-parser.ts';
import { integerIn, list, nonEmpty, oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { initialCluster, nonEmptyUrls } from '../../cluster/flags/parser/url-parsers.ts';
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';

const saveFlags = {
  kubeconfig: fileFlag(
    'Kubeconfig of the server. Default: $KUBECONFIG, or else ./frontdesk-data/kubeconfig.',
  ),
  endpoints: {
    value: 'URL',
    isRepeated: true,
    default: undefined,
    help: 'Client URL of the etcd API, to take the snapshot from that instead.',
    parse: list,
  },
  cacert: fileFlag("CA bundle that verifies the server's certificate."),
  cert: fileFlag('Client certificate for TLS authentication.'),
  key: fileFlag('Private key for --cert.'),
  user: textFlag('NAME[:PASSWORD]', 'etcd username, optionally with :PASSWORD.'),
  password: textFlag('TEXT', 'Password for --user.'),
};

const keyFlags = {
  kubeconfig: saveFlags.kubeconfig,
  force: switchFlag(
    "Replace the cluster's recovery key. Earlier snapshots still need the old one.",
  ),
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
    // The default is a constant, so that members that restore separately agree.
    default: '1000000000',
    help: 'Amount to add to the revision, so that clients never see it decrease. 0 keeps the revision and the history.',
    parse: integerIn(0, 1e12),
  },
  'mark-compacted': {
    ...switchFlag(
      'Compact up to the bumped revision, so that watchers must relist. It is true unless --bump-revision is 0.',
    ),
    default: undefined,
  },
};

export type SaveFlags = FlagValues<typeof saveFlags>;
export type RestoreFlags = FlagValues<typeof restoreFlags>;

export const flagsBySubcommand = {
  save: saveFlags,
  status: statusFlags,
  restore: restoreFlags,
  key: keyFlags,
};

/** The flags of all subcommands. A flag has the same meaning wherever it appears. */
export const snapshotFlags = { ...saveFlags, ...statusFlags, ...restoreFlags, ...keyFlags };
