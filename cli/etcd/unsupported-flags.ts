// The etcd 3.6 flags that frontdesk does not implement, and the flag names of etcd 3.5. Harmless
// flags are ignored. Discovery flags are rejected, because ignoring them would mislead the user.
import type { Flag, FlagTable } from '../../runtime/options/flag-parser.ts';
import { rejectedFlag, ignoredFlag } from '../ignored-flags.ts';

/** Maps each ignored flag to its value placeholder in --help. '' marks a boolean flag. */
const ignoredFlags: Readonly<Record<string, string>> = {
  'wal-dir': 'DIR',
  'max-snapshots': 'COUNT',
  'max-wals': 'COUNT',
  'snapshot-catchup-entries': 'COUNT',
  'backend-bbolt-freelist-type': 'NAME',
  'backend-batch-interval': 'DURATION',
  'backend-batch-limit': 'COUNT',
  'socket-reuse-port': '',
  'socket-reuse-address': '',
  'raft-read-timeout': 'DURATION',
  'raft-write-timeout': 'DURATION',
  'pre-vote': '',
  'grpc-keepalive-min-time': 'DURATION',
  'grpc-keepalive-interval': 'DURATION',
  'grpc-keepalive-timeout': 'DURATION',
  cors: 'ORIGINS',
  'v2-deprecation': 'PHASE',
  'discovery-fallback': 'WHAT',
  'client-cert-file': 'FILE',
  'client-key-file': 'FILE',
  'self-signed-cert-validity': 'YEARS',
  'peer-skip-client-san-verification': '',
  'enable-pprof': '',
  metrics: 'LEVEL',
  'enable-log-rotation': '',
  'log-rotation-config-json': 'JSON',
  'disable-log-sampling': '',
  'enable-distributed-tracing': '',
  'distributed-tracing-address': 'ADDRESS',
  'distributed-tracing-service-name': 'NAME',
  'distributed-tracing-instance-id': 'ID',
  'distributed-tracing-sampling-rate': 'RATE',
  'compact-hash-check-time': 'DURATION',
  'compaction-batch-limit': 'COUNT',
  'compaction-sleep-interval': 'DURATION',
  'downgrade-check-time': 'DURATION',
  'warning-apply-duration': 'DURATION',
  'warning-unary-request-duration': 'DURATION',
  'memory-mlock': '',
  'bootstrap-defrag-threshold-megabytes': 'MB',
  'feature-gates': 'LIST',
};

const ignoredFlagHelp: Readonly<Record<string, string>> = {
  'wal-dir': 'Accepted and not used. The WAL is always in --data-dir.',
  'pre-vote': 'Accepted and not used. Pre-vote is always enabled.',
  cors: 'Accepted and not used. Cross-origin pages cannot read responses.',
};

/** Flags that are rejected, because a deployment that sets them depends on them. */
const rejectedFlags: Readonly<Record<string, string>> = {
  discovery: 'URL',
  'discovery-endpoints': 'URLS',
  'discovery-token': 'TOKEN',
  'discovery-srv': 'DOMAIN',
  'discovery-srv-name': 'NAME',
  'discovery-proxy': 'URL',
};

const defineFlags = (
  names: Readonly<Record<string, string>>,
  define: (value: string, name: string) => Flag<string>,
): Record<string, Flag<string>> =>
  Object.fromEntries(Object.entries(names).map(([name, value]) => [name, define(value, name)]));

/** Flags that have the prefix `experimental-` in etcd 3.5. */
const formerlyExperimental = [
  'corrupt-check-time',
  'compact-hash-check-time',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'peer-skip-client-san-verification',
  'watch-progress-notify-interval',
  'downgrade-check-time',
  'memory-mlock',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'bootstrap-defrag-threshold-megabytes',
  'max-learners',
  'snapshot-catchup-entries',
  'backend-bbolt-freelist-type',
  'enable-distributed-tracing',
  'distributed-tracing-address',
  'distributed-tracing-service-name',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
];

/** etcd 3.5 flags that are feature gates in 3.6. */
const flagsReplacedByGates = {
  'experimental-initial-corrupt-check': '',
  'experimental-compact-hash-check-enabled': '',
  'experimental-enable-lease-checkpoint': '',
  'experimental-enable-lease-checkpoint-persist': '',
  'experimental-txn-mode-write-with-shared-buffer': '',
  'experimental-stop-grpc-service-on-defrag': '',
};

const experimentalPrefix = 'experimental-';

/** Maps a 3.5 name such as experimental-max-learners to its 3.6 name. Other names are unchanged. */
export function currentName(name: string): string {
  const bare = name.startsWith(experimentalPrefix) ? name.slice(experimentalPrefix.length) : '';
  return formerlyExperimental.includes(bare) ? bare : name;
}

export const unsupportedFlags: FlagTable = {
  ...defineFlags({ ...ignoredFlags, ...flagsReplacedByGates }, (value, name) =>
    ignoredFlag(value, ignoredFlagHelp[name]),
  ),
  ...defineFlags(rejectedFlags, (value) => rejectedFlag(value)),
};

export const isIgnoredFlag = (name: string): boolean =>
  Object.hasOwn(ignoredFlags, name) || Object.hasOwn(flagsReplacedByGates, name);
