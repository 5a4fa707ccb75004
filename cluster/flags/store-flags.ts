// The store's flags, with the defaults of `serve`. The `etcd` command reuses them with etcd's
// defaults. Names and meanings follow etcd.
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { durationIn, integerIn, nonEmpty, oneOf } from './parser/value-parsers.ts';
import { bindUrls, initialCluster, nonEmptyUrls } from './parser/url-parsers.ts';
import { fileFlag, switchFlag, textFlag } from './parser/flag-builders.ts';

/** Flags for limits, compaction, Raft timing and snapshots. */
export const storeFlags = {
  'quota-backend-bytes': {
    value: 'BYTES',
    default: '0',
    help: 'Store size at which writes other than deletes are rejected. 0 means 2 GiB, and -1 disables the quota.',
    parse: integerIn(-1, Number.MAX_SAFE_INTEGER),
  },
  'max-request-bytes': {
    value: 'BYTES',
    // An object that fills etcd's 1.5 MiB as protobuf is longer as JSON.
    default: '4194304',
    help: 'Maximum size of a request to the store. It limits the size of an object as JSON.',
    parse: integerIn(1024, 2 ** 30),
  },
  'max-txn-ops': {
    value: 'COUNT',
    // One Service may hold all 2,768 node ports of the default range.
    default: '4096',
    help: 'Maximum number of operations in a transaction. A Service needs one per address and node port.',
    parse: integerIn(128, 100_000),
  },
  'auto-compaction-mode': {
    value: 'MODE',
    default: 'periodic',
    help: 'How to interpret --auto-compaction-retention: periodic (a duration) or revision (a number of revisions).',
    parse: oneOf('periodic', 'revision'),
  },
  'auto-compaction-retention': {
    value: 'AMOUNT',
    default: '0',
    help: "History that the store's auto-compaction retains: a duration such as 5m or a number of hours in periodic mode, or a number of revisions in revision mode. 0 leaves compaction to the API server.",
    parse: nonEmpty,
  },
  'heartbeat-interval': {
    value: 'MS',
    default: '100',
    help: "Interval in milliseconds between the Raft leader's heartbeats.",
    parse: integerIn(1, 60_000),
  },
  'election-timeout': {
    value: 'MS',
    default: '1000',
    help: 'Time in milliseconds without a leader before a member starts an election. Must be at least five times --heartbeat-interval.',
    parse: integerIn(10, 50_000),
  },
  'snapshot-count': {
    value: 'COUNT',
    default: '10000',
    help: 'Number of Raft entries after which the log is truncated. The last 5,000 entries are always kept, or the last 8 MiB if that is less. A member that is further behind receives a snapshot.',
    parse: integerIn(1, Number.MAX_SAFE_INTEGER),
  },
  'snapshot-interval': {
    value: 'DURATION',
    default: undefined,
    help: 'Interval between scheduled snapshots of the store, which are written to --snapshot-dir. 0s disables them. Default: 12h, if the store is on disk.',
    parse: durationIn(0, 30 * 86_400_000),
  },
  'snapshot-dir': textFlag(
    'DIR',
    'Directory for scheduled snapshots. Default: the directory snapshots in --data-dir.',
  ),
  'snapshot-retention': {
    value: 'COUNT',
    default: '3',
    help: 'Number of scheduled snapshots to retain. Older ones are deleted once a new one is complete.',
    parse: integerIn(1, 100_000),
  },
} as const satisfies FlagTable;

/** Flags for cluster membership and peer TLS. */
export const clusterFlags = {
  name: {
    value: 'NAME',
    default: 'default',
    help: 'Name of this member, which must be unique in its cluster.',
    parse: nonEmpty,
  },
  'listen-peer-urls': {
    value: 'URLS',
    default: undefined,
    help: 'URLs to listen on for peer traffic. If unset, the store is a single-member cluster.',
    parse: bindUrls,
  },
  'initial-advertise-peer-urls': {
    value: 'URLS',
    default: undefined,
    help: 'Peer URLs to advertise to the other members. Default: --listen-peer-urls.',
    parse: nonEmptyUrls,
  },
  'initial-cluster': {
    value: 'NAME=URL,...',
    default: undefined,
    help: 'Names and peer URLs of all initial members. Default: only this member.',
    parse: initialCluster,
  },
  'initial-cluster-state': {
    value: 'STATE',
    default: 'new',
    help: 'Use new to bootstrap a cluster, or existing to join one that this member has been added to. Applies only to an empty data directory.',
    parse: oneOf('new', 'existing'),
  },
  'initial-cluster-token': {
    value: 'TOKEN',
    default: 'etcd-cluster',
    help: 'Token that distinguishes clusters that are bootstrapped with the same peer URLs.',
    parse: nonEmpty,
  },
  'corrupt-check-time': {
    value: 'DURATION',
    default: '0s',
    help: "Interval at which the leader compares the members' hashes and raises the CORRUPT alarm on a mismatch, which rejects all writes. With 0s, it compares them at most once a minute and only logs a mismatch.",
    parse: durationIn(0, Number.MAX_SAFE_INTEGER),
  },
  'peer-cert-file': fileFlag(
    'Certificate for https peer URLs. It serves as both the server and the client certificate.',
  ),
  'peer-key-file': fileFlag('Private key for --peer-cert-file.'),
  'peer-trusted-ca-file': fileFlag(
    'CA bundle that verifies peer certificates. If set, peers must present a certificate.',
  ),
  'peer-client-cert-auth': switchFlag(
    'Require peers to present a certificate signed by a CA in --peer-trusted-ca-file.',
  ),
  'peer-auto-tls': switchFlag(
    "Use mutual TLS from the cluster's CA for https peer URLs. This is also the default without --peer-cert-file.",
  ),
} as const satisfies FlagTable;

/** Flags for serving the etcd API to etcdctl and other clients. */
export const etcdApiFlags = {
  'listen-client-urls': {
    value: 'URLS',
    default: undefined,
    help: 'URLs to serve the etcd API on. It bypasses Kubernetes access control. If unset, the etcd API is not served.',
    parse: bindUrls,
  },
  'advertise-client-urls': {
    value: 'URLS',
    default: undefined,
    help: 'Client URLs to advertise in the member list. Default: --listen-client-urls.',
    parse: nonEmptyUrls,
  },
  'listen-metrics-urls': {
    value: 'URLS',
    default: undefined,
    help: "URLs to serve the store's /metrics and /health on, without authentication.",
    parse: bindUrls,
  },
  'cert-file': fileFlag('Serving certificate for https client URLs of the etcd API.'),
  'key-file': fileFlag('Private key for --cert-file.'),
  'trusted-ca-file': fileFlag(
    'CA bundle that verifies the certificates of etcd clients. If set, clients must present a certificate.',
  ),
  'client-cert-auth': switchFlag(
    'Require etcd clients to present a certificate signed by a CA in --trusted-ca-file.',
  ),
  'auto-tls': switchFlag(
    "Serve https client URLs with a certificate from the server's own CA, and accept only administrators' client certificates.",
  ),
} as const satisfies FlagTable;
