// Tests that each flag of `frontdesk etcd` sets its own field of the settings, and no other.
import { supportedFlags } from '../../../cli/etcd/flags.ts';
import { readSettings } from '../../../cli/etcd/settings.ts';
import { changedFields } from '../../support/changed-fields.ts';

/** These give a value to each flag that another one requires. */
const baseFlags = {
  'data-dir': 'data',
  'initial-cluster': 'default=http://localhost:2380',
  'advertise-client-urls': 'http://localhost:2379',
  'initial-advertise-peer-urls': 'http://localhost:2380',
  'auto-compaction-retention': '1',
  'snapshot-interval': '1h',
  'cert-file': 'base',
  'key-file': 'base',
  'peer-cert-file': 'base',
  'peer-key-file': 'base',
  'peer-client-cert-file': 'base',
  'peer-client-key-file': 'base',
};

const url = 'http://127.0.0.1:7000';
const clientTls = 'member.clients.tls';
const peerTls = 'member.peers.tls';
const inBothLimits = (field, value) => ({
  [`${clientTls}.limits.${field}`]: value,
  [`${peerTls}.limits.${field}`]: value,
});

const cases = [
  ['data-dir', 'a', { dataDir: 'a' }],
  ['name', 'a', { 'member.name': 'a' }],
  ['quota-backend-bytes', '70000000', { 'member.quotaBytes': 70_000_000 }],
  ['max-request-bytes', '7000', { 'member.maxRequestBytes': 7000 }],
  ['max-txn-ops', '700', { 'member.maxTxnOps': 700 }],
  ['heartbeat-interval', '70', { 'member.heartbeatMs': 70 }],
  ['election-timeout', '7000', { 'member.electionMs': 7000 }],
  ['snapshot-count', '700', { 'member.snapshotEntries': 700 }],
  ['corrupt-check-time', '7s', { 'member.corruptCheckMs': 7000 }],
  ['auto-compaction-retention', '7s', { 'member.autoCompaction.retentionMs': 7000 }],
  [
    'auto-compaction-mode',
    'revision',
    {
      'member.autoCompaction.mode': 'revision',
      'member.autoCompaction.retentionMs': undefined,
      'member.autoCompaction.retentionRevisions': 1,
    },
  ],
  ['snapshot-interval', '7s', { 'member.snapshots.intervalMs': 7000 }],
  ['snapshot-dir', 'a', { 'member.snapshots.directory': 'a' }],
  ['snapshot-retention', '70', { 'member.snapshots.retention': 70 }],

  ['listen-peer-urls', url, { 'member.peers.listenUrls': [url] }],
  ['initial-advertise-peer-urls', url, { 'member.peers.advertiseUrls': [url] }],
  [
    'initial-cluster',
    `a=${url}`,
    { 'member.peers.initialCluster': [{ name: 'a', peerUrls: [url] }] },
  ],
  ['initial-cluster-state', 'existing', { 'member.peers.clusterState': 'existing' }],
  ['initial-cluster-token', 'a', { 'member.peers.clusterToken': 'a' }],
  ['listen-client-urls', url, { 'member.clients.listenUrls': [url] }],
  ['advertise-client-urls', url, { 'member.clients.advertiseUrls': [url] }],
  ['listen-metrics-urls', url, { 'member.clients.metricsUrls': [url] }],
  ['listen-client-http-urls', url, { httpUrls: [url] }],

  ['cert-file', 'a', { [`${clientTls}.certificate`]: 'a' }],
  ['key-file', 'a', { [`${clientTls}.key`]: 'a' }],
  ['trusted-ca-file', 'a', { [`${clientTls}.trusted`]: 'a' }],
  ['client-cert-auth', 'true', { [`${clientTls}.clientCertAuth`]: true }],
  ['auto-tls', 'true', { [`${clientTls}.auto`]: true }],
  ['client-crl-file', 'a', { [`${clientTls}.limits.crlFile`]: 'a' }],
  ['client-cert-allowed-hostname', 'a', { [`${clientTls}.limits.allowedHosts`]: ['a'] }],
  ['peer-cert-file', 'a', { [`${peerTls}.certificate`]: 'a' }],
  ['peer-key-file', 'a', { [`${peerTls}.key`]: 'a' }],
  ['peer-trusted-ca-file', 'a', { [`${peerTls}.trusted`]: 'a' }],
  ['peer-client-cert-auth', 'true', { [`${peerTls}.clientCertAuth`]: true }],
  ['peer-auto-tls', 'true', { [`${peerTls}.auto`]: true }],
  ['peer-client-cert-file', 'a', { [`${peerTls}.clientKeyPair.certificate`]: 'a' }],
  ['peer-client-key-file', 'a', { [`${peerTls}.clientKeyPair.key`]: 'a' }],
  ['peer-crl-file', 'a', { [`${peerTls}.limits.crlFile`]: 'a' }],
  ['peer-cert-allowed-cn', 'a', { [`${peerTls}.limits.allowedNames`]: ['a'] }],
  ['peer-cert-allowed-hostname', 'a', { [`${peerTls}.limits.allowedHosts`]: ['a'] }],
  ['tls-min-version', 'TLS1.3', inBothLimits('minVersion', 'TLSv1.3')],
  ['tls-max-version', 'TLS1.2', inBothLimits('maxVersion', 'TLSv1.2')],
  [
    'cipher-suites',
    'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
    inBothLimits('ciphers', ['ECDHE-RSA-AES128-GCM-SHA256']),
  ],

  ['force-new-cluster', 'true', { 'store.forceNewCluster': true }],
  ['unsafe-no-fsync', 'true', { 'store.waitsForDisk': false }],
  ['initial-election-tick-advance', 'false', { 'store.initialTickAdvance': false }],
  ['strict-reconfig-check', 'false', { 'store.strictReconfigCheck': false }],
  ['auth-token', 'jwt', { 'store.authToken': 'jwt' }],
  ['bcrypt-cost', '7', { 'store.bcryptCost': 7 }],
  ['auth-token-ttl', '7', { 'store.authTokenTtlMs': 7000 }],
  ['watch-progress-notify-interval', '7s', { 'api.watchProgressIntervalMs': 7000 }],
  ['max-concurrent-streams', '7', { 'api.maxConcurrentStreams': 7 }],
  ['enable-grpc-gateway', 'false', { 'api.hasGateway': false }],
  ['host-whitelist', 'a', { 'api.hostWhitelist': ['a'] }],
  ['log-level', 'warn', { 'log.level': 'warn' }],
  ['log-outputs', 'a', { 'log.outputs': ['a'] }],
  ['log-format', 'console', { 'log.format': 'console' }],
];

function settingsOf(flags) {
  const argv = Object.entries({ ...baseFlags, ...flags }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  return readSettings(argv, {});
}

it.each(cases)('--%s=%s changes only its own settings', (name, value, expected) => {
  expect(changedFields(settingsOf({}), settingsOf({ [name]: value }))).toStrictEqual(expected);
});

it('each flag that has a setting has a case', () => {
  const withoutSetting = ['config-file', 'logger', 'max-learners', 'version'];
  const names = [...cases.map(([name]) => name), ...withoutSetting];
  expect(names.sort()).toEqual(Object.keys(supportedFlags).sort());
});
