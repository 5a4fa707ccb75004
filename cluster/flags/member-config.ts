// Builds the configuration of a store member for the `serve` and `etcd` commands. Combinations of
// flags are validated in etcd's order and with its messages.
import type { SecureVersion } from 'node:tls';
import { autoCompaction } from './auto-compaction.ts';
import { requireFlag, UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import type { clusterFlags, etcdApiFlags, storeFlags } from './store-flags.ts';
import { hostAndPort, isSecure, type NamedPeer } from './parser/url-parsers.ts';
import type { AutoCompactionPolicy } from '../../store/index.ts';

/** The TLS settings of a listener. Paths refer to PEM files. */
export interface TlsFiles {
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  /** The CA bundle that verifies the remote side's certificate. */
  readonly trusted: string | undefined;
  readonly clientCertAuth: boolean;
  /** Whether to generate a certificate if none is provided. */
  readonly auto: boolean;
  /** A separate client certificate for outgoing peer connections. */
  readonly clientKeyPair?: { readonly certificate: string; readonly key: string };
  /** Requirements in addition to a valid certificate. */
  readonly limits?: TlsLimits;
}

export interface TlsLimits {
  /** The path of the certificate revocation list. */
  readonly crlFile: string | undefined;
  /** The common names and hosts that a certificate must match. An empty list allows any. */
  readonly allowedNames: readonly string[];
  readonly allowedHosts: readonly string[];
  /** OpenSSL cipher names. An empty list selects OpenSSL's defaults. */
  readonly ciphers: readonly string[];
  readonly minVersion: SecureVersion;
  readonly maxVersion: SecureVersion | undefined;
}

export interface PeerConfig {
  /** If empty, this is a single-member cluster that other members cannot join. */
  readonly listenUrls: readonly string[];
  readonly advertiseUrls: readonly string[];
  readonly initialCluster: readonly NamedPeer[];
  readonly clusterState: 'new' | 'existing';
  readonly clusterToken: string;
  readonly tls: TlsFiles;
}

export interface ClientConfig {
  /** The URLs that serve the etcd API. If empty, it is not served. */
  readonly listenUrls: readonly string[];
  readonly advertiseUrls: readonly string[];
  readonly tls: TlsFiles;
  /** Additional URLs that serve /metrics and /health. */
  readonly metricsUrls: readonly string[];
}

export interface SnapshotConfig {
  /** If undefined, the default applies, provided that there is a directory. */
  readonly intervalMs: number | undefined;
  /** If undefined, snapshots are written to the data directory. */
  readonly directory: string | undefined;
  readonly retention: number;
}

export interface MemberConfig {
  readonly name: string;
  readonly quotaBytes: number;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly autoCompaction?: AutoCompactionPolicy;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotEntries: number;
  readonly corruptCheckMs: number;
  /** If undefined, scheduled snapshots are disabled. */
  readonly snapshots: SnapshotConfig | undefined;
  readonly peers: PeerConfig;
  readonly clients: ClientConfig;
}

type StoreValues = FlagValues<typeof storeFlags & typeof clusterFlags & typeof etcdApiFlags>;

export function memberConfig(values: StoreValues): MemberConfig {
  const config: MemberConfig = {
    name: requireFlag(values, 'name'),
    quotaBytes: requireFlag(values, 'quota-backend-bytes'),
    maxRequestBytes: requireFlag(values, 'max-request-bytes'),
    maxTxnOps: requireFlag(values, 'max-txn-ops'),
    ...autoCompaction(
      requireFlag(values, 'auto-compaction-mode'),
      requireFlag(values, 'auto-compaction-retention'),
    ),
    heartbeatMs: requireFlag(values, 'heartbeat-interval'),
    electionMs: requireFlag(values, 'election-timeout'),
    snapshotEntries: requireFlag(values, 'snapshot-count'),
    corruptCheckMs: requireFlag(values, 'corrupt-check-time'),
    snapshots: snapshotConfig(values),
    peers: peerConfig(values),
    clients: clientConfig(values),
  };
  checkRaftTimeouts(config.heartbeatMs, config.electionMs);
  checkPeers(config.peers);
  checkTls('client', config.clients.listenUrls, config.clients.tls);
  checkMetricsUrls(config.clients);
  checkTls('peer', config.peers.listenUrls, config.peers.tls);
  return config;
}

function snapshotConfig(values: StoreValues): SnapshotConfig | undefined {
  const intervalMs = values['snapshot-interval'];
  if (intervalMs === 0) {
    if (values['snapshot-dir'] === undefined) return undefined;
    throw new UsageError('--snapshot-dir requires --snapshot-interval above 0s');
  }
  if (intervalMs !== undefined && intervalMs < minSnapshotIntervalMs)
    throw new UsageError('--snapshot-interval must be at least one second');
  return {
    intervalMs,
    directory: values['snapshot-dir'],
    retention: requireFlag(values, 'snapshot-retention'),
  };
}

const minSnapshotIntervalMs = 1_000;

/** The advertised URLs default to the listen URLs. */
function peerConfig(values: StoreValues): PeerConfig {
  const listenUrls = values['listen-peer-urls'] ?? [];
  const advertiseUrls =
    values['initial-advertise-peer-urls'] ?? (listenUrls.length > 0 ? listenUrls : defaultPeerUrls);
  return {
    listenUrls,
    advertiseUrls,
    initialCluster: values['initial-cluster'] ?? [
      { name: requireFlag(values, 'name'), peerUrls: advertiseUrls },
    ],
    clusterState: requireFlag(values, 'initial-cluster-state'),
    clusterToken: requireFlag(values, 'initial-cluster-token'),
    tls: {
      certificate: values['peer-cert-file'],
      key: values['peer-key-file'],
      trusted: values['peer-trusted-ca-file'],
      clientCertAuth: requireFlag(values, 'peer-client-cert-auth'),
      auto: requireFlag(values, 'peer-auto-tls'),
    },
  };
}

/** etcd's default, so that a single member gets the same IDs as it would in etcd. */
const defaultPeerUrls: readonly string[] = ['http://localhost:2380'];

function clientConfig(values: StoreValues): ClientConfig {
  const listenUrls = values['listen-client-urls'] ?? [];
  return {
    listenUrls,
    advertiseUrls: values['advertise-client-urls'] ?? listenUrls.filter(isReachable),
    tls: {
      certificate: values['cert-file'],
      key: values['key-file'],
      trusted: values['trusted-ca-file'],
      clientCertAuth: requireFlag(values, 'client-cert-auth'),
      auto: requireFlag(values, 'auto-tls'),
    },
    metricsUrls: values['listen-metrics-urls'] ?? [],
  };
}

const maxElectionMs = 50_000;

function checkRaftTimeouts(heartbeatMs: number, electionMs: number): void {
  if (heartbeatMs * 5 > electionMs) {
    throw new UsageError(
      `--election-timeout[${electionMs}ms] should be at least as 5 times as --heartbeat-interval[${heartbeatMs}ms]`,
    );
  }
  if (electionMs > maxElectionMs) {
    throw new UsageError(
      `--election-timeout[${electionMs}ms] is too long, and should be set less than ${maxElectionMs}ms`,
    );
  }
}

function checkPeers({ initialCluster, listenUrls, clusterState }: PeerConfig): void {
  if ((initialCluster.length > 1 || clusterState === 'existing') && listenUrls.length === 0) {
    throw new UsageError('a member of a cluster needs --listen-peer-urls');
  }
}

export function checkTls(
  listenerType: 'client' | 'peer',
  listenUrls: readonly string[],
  tls: TlsFiles,
): void {
  const prefix = listenerType === 'peer' ? 'peer-' : '';
  if ((tls.certificate === undefined) !== (tls.key === undefined)) {
    throw new UsageError(
      `--${prefix}cert-file and --${prefix}key-file must both be present or both absent`,
    );
  }
  const secure = listenUrls.find(isSecure);
  if (secure !== undefined && tls.certificate === undefined && !tls.auto) {
    throw new UsageError(
      `TLS key/cert (--${prefix}cert-file, --${prefix}key-file) must be provided for ${listenerType} url ${secure} with HTTPS scheme`,
    );
  }
}

function checkMetricsUrls({ metricsUrls, tls }: ClientConfig): void {
  if (tls.certificate !== undefined || tls.auto || !metricsUrls.some(isSecure)) return;
  throw new UsageError(
    'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url',
  );
}

/** The wildcard addresses 0.0.0.0 and :: can be bound but not advertised. */
function isReachable(url: string): boolean {
  return !['0.0.0.0', '::'].includes(hostAndPort(url).host);
}
