// The etcd flags that `frontdesk etcd` implements, with etcd's defaults. The store flags are shared
// with `serve`. unsupported-flags.ts has the remaining flags of etcd 3.6.
import type { FlagTable } from '../../apiserver/flags/parser/parse.js';
import {
  boolean,
  durationIn,
  integerIn,
  list,
  nonEmpty,
  oneOf,
} from '../../apiserver/flags/parser/value-parsers.js';
import { clusterFlags, etcdApiFlags, storeFlags } from '../../apiserver/flags/store-flags.js';
import { bindUrls, someBindUrls } from '../../apiserver/flags/parser/url-parsers.js';
import { tlsFlags } from './tls-flags.js';

const hourMs = 3_600_000;
const yearMs = 8760 * hourMs;

export const usedFlags = {
  'data-dir': {
    value: 'DIR',
    fallback: undefined,
    help: 'data folder; unset: NAME.etcd, NAME being --name',
    parse: nonEmpty,
  },
  'config-file': {
    value: 'FILE',
    fallback: undefined,
    help: "YAML with etcd's keys; other flags and the environment are ignored then",
    parse: nonEmpty,
  },
  ...clusterFlags,
  'listen-peer-urls': {
    ...clusterFlags['listen-peer-urls'],
    fallback: 'http://localhost:2380',
    help: 'where to listen for other members',
    parse: someBindUrls,
  },
  'initial-advertise-peer-urls': {
    ...clusterFlags['initial-advertise-peer-urls'],
    fallback: 'http://localhost:2380',
    help: 'where other members reach this one',
  },
  ...storeFlags,
  'max-request-bytes': {
    ...storeFlags['max-request-bytes'],
    fallback: '1572864',
    help: 'biggest request the store takes',
    parse: integerIn(1, 2 ** 30),
  },
  'max-txn-ops': {
    ...storeFlags['max-txn-ops'],
    fallback: '128',
    help: 'operations the store takes in one transaction',
    parse: integerIn(1, 100_000),
  },
  'auto-compaction-retention': {
    ...storeFlags['auto-compaction-retention'],
    help: 'history that is kept: 5m, 1h or a number of hours, or a number of revisions; 0: all of it, until a client compacts',
  },
  ...etcdApiFlags,
  'listen-client-urls': {
    ...etcdApiFlags['listen-client-urls'],
    fallback: 'http://localhost:2379',
    help: 'where to serve clients',
    parse: someBindUrls,
  },
  'advertise-client-urls': {
    ...etcdApiFlags['advertise-client-urls'],
    fallback: 'http://localhost:2379',
    help: 'client URLs that members tell; needed when --listen-client-urls is given',
  },
  'listen-client-http-urls': {
    value: 'URLS',
    fallback: undefined,
    help: 'where to serve clients all but gRPC, which --listen-client-urls has alone then',
    parse: bindUrls,
  },
  'auto-tls': {
    ...etcdApiFlags['auto-tls'],
    help: 'make a certificate for https client URLs, kept in DIR/fixtures/client of --data-dir',
  },
  ...tlsFlags,
  'force-new-cluster': {
    value: '',
    fallback: 'false',
    help: 'go on alone with the data here, all other members removed: for one start, when the majority is lost for good',
    parse: boolean,
  },
  'unsafe-no-fsync': {
    value: '',
    fallback: 'false',
    help: 'answer before data is on the disk: for tests; when the machine fails, what was acknowledged may be gone',
    parse: boolean,
  },
  'initial-election-tick-advance': {
    value: '',
    fallback: 'true',
    help: 'count the time before others are reached towards the first election: a cluster starts sooner; on unless false',
    parse: boolean,
  },
  'strict-reconfig-check': {
    value: '',
    fallback: 'true',
    help: 'refuse membership changes that could cost the quorum; on unless false',
    parse: boolean,
  },
  'max-learners': {
    value: 'COUNT',
    fallback: '1',
    help: 'learners that the cluster may have; another number is not implemented',
    parse: oneOf('1'),
  },
  'watch-progress-notify-interval': {
    value: 'DURATION',
    fallback: '10m0s',
    help: 'how often watchers that asked for it are told the revision while nothing happens',
    parse: durationIn(100, yearMs),
  },
  'max-concurrent-streams': {
    value: 'COUNT',
    fallback: '4294967295',
    help: 'requests and watches open on one connection, and by the JSON gateway in all',
    parse: integerIn(1, 2 ** 32 - 1),
  },
  'enable-grpc-gateway': {
    value: '',
    fallback: 'true',
    help: 'serve JSON below /v3/; on unless false',
    parse: boolean,
  },
  'host-whitelist': {
    value: 'HOSTS',
    fallback: '*',
    help: 'Host headers that are answered on http URLs; * for all',
    parse: list,
  },
  'auth-token': {
    value: 'SPEC',
    fallback: 'simple',
    help: 'simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=5m',
    parse: nonEmpty,
  },
  'bcrypt-cost': {
    value: 'COST',
    fallback: '10',
    help: 'work that hashing a password takes: 4 to 31',
    parse: integerIn(4, 31),
  },
  'auth-token-ttl': {
    value: 'SECONDS',
    fallback: '300',
    help: 'how long a simple token lives after its last use',
    parse: integerIn(1, 2 ** 31 - 1),
  },
  'log-level': {
    value: 'LEVEL',
    fallback: 'info',
    help: 'debug, info, warn, error, panic or fatal',
    parse: oneOf('debug', 'info', 'warn', 'error', 'panic', 'fatal'),
  },
  'log-outputs': {
    value: 'LIST',
    fallback: 'default',
    help: 'default or stderr, stdout, or files to append to',
    parse: list,
  },
  'log-format': {
    value: 'FORMAT',
    fallback: 'json',
    help: 'json or console',
    parse: oneOf('json', 'console'),
  },
  logger: {
    value: 'NAME',
    fallback: 'zap',
    help: 'zap: one JSON object a line',
    parse: oneOf('zap'),
  },
  version: { value: '', fallback: 'false', help: 'print the version and end', parse: boolean },
} as const satisfies FlagTable;
