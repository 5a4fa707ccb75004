// The etcd flags that `frontdesk etcd` implements, with etcd's defaults. The store flags are shared
// with `serve`. unsupported-flags.ts has the remaining flags of etcd 3.6.
import { hourMs } from '../../runtime/time/time-units.ts';
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import {
  durationIn,
  integerIn,
  list,
  nonEmpty,
  oneOf,
} from '../../cluster/flags/parser/value-parsers.ts';
import { clusterFlags, etcdApiFlags, storeFlags } from '../../cluster/flags/store-flags.ts';
import { bindUrls, nonEmptyBindUrls } from '../../cluster/flags/parser/url-parsers.ts';
import { tlsFlags } from './tls-flags.ts';
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';

const yearMs = 8760 * hourMs;

export const supportedFlags = {
  'data-dir': textFlag(
    'DIR',
    'Data directory. Defaults to NAME.etcd, where NAME is the value of --name.',
  ),
  'config-file': fileFlag(
    'etcd configuration file in YAML. If set, other flags and environment variables are ignored.',
  ),
  ...clusterFlags,
  'listen-peer-urls': {
    ...clusterFlags['listen-peer-urls'],
    default: 'http://localhost:2380',
    help: 'URLs to listen on for peer traffic.',
    parse: nonEmptyBindUrls,
  },
  'initial-advertise-peer-urls': {
    ...clusterFlags['initial-advertise-peer-urls'],
    default: 'http://localhost:2380',
    help: 'Peer URLs to advertise to the other members.',
  },
  ...storeFlags,
  'max-request-bytes': {
    ...storeFlags['max-request-bytes'],
    default: '1572864',
    help: 'Maximum size of a client request, in bytes.',
    parse: integerIn(1, 2 ** 30),
  },
  'max-txn-ops': {
    ...storeFlags['max-txn-ops'],
    default: '128',
    help: 'Maximum number of operations in one transaction.',
    parse: integerIn(1, 100_000),
  },
  'auto-compaction-retention': {
    ...storeFlags['auto-compaction-retention'],
    help: 'History to retain: a duration (5m, 1h), a number of hours, or in revision mode a number of revisions. 0 disables automatic compaction.',
  },
  'snapshot-interval': {
    ...storeFlags['snapshot-interval'],
    default: '0s',
    help: 'Interval between scheduled snapshots of the store, which are written to --snapshot-dir. 0s disables them.',
  },
  'snapshot-retention': { ...storeFlags['snapshot-retention'], default: '7' },
  ...etcdApiFlags,
  'listen-client-urls': {
    ...etcdApiFlags['listen-client-urls'],
    default: 'http://localhost:2379',
    help: 'URLs to listen on for client traffic.',
    parse: nonEmptyBindUrls,
  },
  'advertise-client-urls': {
    ...etcdApiFlags['advertise-client-urls'],
    default: 'http://localhost:2379',
    help: 'Client URLs to advertise to the cluster. Required if --listen-client-urls is set.',
  },
  'listen-client-http-urls': {
    value: 'URLS',
    default: undefined,
    help: 'URLs to listen on for HTTP client traffic. If set, --listen-client-urls serves only gRPC.',
    parse: bindUrls,
  },
  'peer-auto-tls': {
    ...clusterFlags['peer-auto-tls'],
    help: 'Generate a self-signed certificate for https peer URLs. Traffic is encrypted, but peers are not authenticated.',
  },
  'auto-tls': {
    ...etcdApiFlags['auto-tls'],
    help: 'Generate a certificate for https client URLs, stored in fixtures/client under --data-dir.',
  },
  ...tlsFlags,
  'force-new-cluster': switchFlag(
    'Remove all other members and continue alone with the local data. Use it for one start after a permanent loss of quorum.',
  ),
  'unsafe-no-fsync': switchFlag(
    'Acknowledge writes without fsync. For tests only: a machine failure can lose acknowledged data.',
  ),
  'initial-election-tick-advance': {
    ...switchFlag('Shorten the first election timeout, so that a cluster starts sooner.'),
    default: 'true',
  },
  'strict-reconfig-check': {
    ...switchFlag('Reject membership changes that could cause a loss of quorum.'),
    default: 'true',
  },
  'max-learners': {
    value: 'COUNT',
    default: '1',
    help: 'Maximum number of learners in the cluster. Only 1 is supported.',
    parse: oneOf('1'),
  },
  'watch-progress-notify-interval': {
    value: 'DURATION',
    default: '10m0s',
    help: 'Interval between progress notifications to idle watchers that request them.',
    parse: durationIn(100, yearMs),
  },
  'max-concurrent-streams': {
    value: 'COUNT',
    default: '4294967295',
    help: 'Maximum concurrent requests and watches per connection, and in total for the JSON gateway.',
    parse: integerIn(1, 2 ** 32 - 1),
  },
  'enable-grpc-gateway': { ...switchFlag('Serve the JSON gateway under /v3/.'), default: 'true' },
  'host-whitelist': {
    value: 'HOSTS',
    default: '*',
    help: 'Host headers to accept on http URLs. * accepts all.',
    parse: list,
  },
  'auth-token': {
    value: 'SPEC',
    default: 'simple',
    help: 'Auth token type: simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=5m.',
    parse: nonEmpty,
  },
  'bcrypt-cost': {
    value: 'COST',
    default: '10',
    help: 'bcrypt cost factor for password hashes, from 4 to 31.',
    parse: integerIn(4, 31),
  },
  'auth-token-ttl': {
    value: 'SECONDS',
    default: '300',
    help: 'Seconds for which a simple token stays valid after its last use.',
    parse: integerIn(1, 2 ** 31 - 1),
  },
  'log-level': {
    value: 'LEVEL',
    default: 'info',
    help: 'Minimum log level: debug, info, warn, error, panic or fatal.',
    parse: oneOf('debug', 'info', 'warn', 'error', 'panic', 'fatal'),
  },
  'log-outputs': {
    value: 'LIST',
    default: 'default',
    help: 'Log destinations: default (stderr), stderr, stdout, or files to append to.',
    parse: list,
  },
  'log-format': {
    value: 'FORMAT',
    default: 'json',
    help: 'Log format: json or console.',
    parse: oneOf('json', 'console'),
  },
  logger: {
    value: 'NAME',
    default: 'zap',
    help: 'Logger implementation. Only zap is supported.',
    parse: oneOf('zap'),
  },
  version: switchFlag('Print the version and exit.'),
} as const satisfies FlagTable;
