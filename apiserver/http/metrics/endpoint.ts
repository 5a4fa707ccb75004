// Serves /metrics in the Prometheus text format, under upstream's metric names. The values are
// counted elsewhere, so counting does not depend on this lazily loaded module.
import type { AuditLog } from '../audit/audit-log.ts';
import {
  metric,
  type Labels,
  type MetricFamily,
  type MetricLine,
} from '../../../runtime/metrics/metrics.ts';
import {
  formatMetrics,
  metricsContentType,
  type MetricSource,
} from '../../../runtime/metrics/prometheus.ts';
import {
  alarmMetric,
  type KeyValueStore,
  type MemberApi,
  type StoreStatus,
} from '../../../store/index.ts';
import type { Handler } from '../request-context.ts';
import type { FlowController } from '../flow-control/controller.ts';
import { flowControlMetrics } from '../flow-control/metrics.ts';
import { startRuntimeMetrics } from './runtime-metrics.ts';
import {
  splitKey,
  type KindCount,
  type RequestMetrics,
  type RequestSeries,
} from '../filters/request-metrics.ts';
import { heapMetrics } from '../../../runtime/memory/memory.ts';

export interface MetricsDeps {
  readonly flowControl: FlowController;
  readonly requests: RequestMetrics;
  readonly store: KeyValueStore;
  /** Returns the number of stored objects by `plural.group`. */
  readonly storedObjects: () => Promise<ReadonlyMap<string, number>>;
  readonly auditLog: Pick<AuditLog, 'dropped' | 'rejected'> | undefined;
  readonly undecryptableObjects: () => number;
  readonly hasKeyConflict: () => boolean;
  readonly isKeysCommandRunning: () => boolean;
  readonly authMetrics: () => readonly MetricSource[];
  /** The response of /version. */
  readonly version: Readonly<Record<string, string>>;
  /** Returns whether each feature gate is enabled. */
  readonly featureGates: () => ReadonlyMap<string, boolean>;
  /** Undefined if the store runs in another process. */
  readonly node: MemberApi | undefined;
  /** Aborts when the cluster shuts down. */
  readonly lifetime: AbortSignal;
}

export function createMetricsHandler(deps: MetricsDeps): Handler {
  const runtimeMetrics = startRuntimeMetrics(deps.lifetime);
  return async ({ memory }) => {
    deps.requests.dropUnserved();
    const text = await formatMetrics([
      ...runtimeMetrics(),
      ...buildFamilies(deps),
      deprecatedApis(deps.requests.series),
      ...requestFamilies(deps),
      ...flowControlMetrics(deps.flowControl),
      ...(await storeFamilies(deps.store)),
      ...(deps.node ? memberFamilies(deps.node) : heapMetrics(memory)),
      await objectsFamily(deps),
      ...encryptionFamilies(deps),
      ...deps.authMetrics(),
    ]);
    const chunks = metricsChunks(text, [...deps.requests.series]);
    return { type: 'chunks', code: 200, contentType: metricsContentType, chunks };
  };
}

/**
 * Appends the families whose size depends on client requests, a few series at a time. They
 * reach 8 MB once every resource and verb has been used, and formatting that at once would block
 * the event loop.
 */
async function* metricsChunks(
  text: string,
  series: readonly RequestSeries[],
): AsyncGenerator<Buffer> {
  yield Buffer.from(text);
  for (const familyOf of [requestTotals, requestDurations, sliDurations, responseSizes]) {
    yield Buffer.from(`\n${await formatMetrics([familyOf(series.slice(0, seriesPerChunk))])}`);
    for (let start = seriesPerChunk; start < series.length; start += seriesPerChunk) {
      const moreText = await formatMetrics([familyOf(series.slice(start, start + seriesPerChunk))]);
      // The HELP and TYPE lines may appear only once.
      yield Buffer.from(moreText.replace(/^#.*\n#.*\n/, ''));
    }
  }
}

const seriesPerChunk = 16;

const requestTotals = (series: readonly RequestSeries[]): MetricFamily =>
  metric(
    'counter',
    'apiserver_request_total',
    'Number of requests, by verb, resource and response code.',
    series.flatMap(({ labels, countByCode }) =>
      [...countByCode].map(([code, value]) => ({
        labels: { code: String(code), ...labels },
        value,
      })),
    ),
  );

const requestDurations = (series: readonly RequestSeries[]): MetricFamily =>
  metric(
    'histogram',
    'apiserver_request_duration_seconds',
    'Time from the first byte of a request to the last of its response.',
    series.flatMap(({ labels, seconds }) => seconds.lines(labels)),
  );

const sliDurations = (series: readonly RequestSeries[]): MetricFamily =>
  metric(
    'histogram',
    'apiserver_request_sli_duration_seconds',
    'Request duration without the time in admission webhooks and APF queues.',
    series.flatMap(({ labels, sliSeconds }) => sliSeconds?.lines(withoutDryRun(labels)) ?? []),
  );

const responseSizes = (series: readonly RequestSeries[]): MetricFamily =>
  metric(
    'histogram',
    'apiserver_response_sizes',
    'Size in bytes of the responses to gets, lists and watches.',
    series.flatMap(
      ({ labels, responseBytes }) => responseBytes?.lines(withoutDryRun(labels)) ?? [],
    ),
  );

const withoutDryRun = (labels: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([name]) => name !== 'dry_run'));

function deprecatedApis(series: Iterable<RequestSeries>): MetricFamily {
  // The series of an API's verbs and scopes share one sample.
  const samples = new Map<string, MetricLine>();
  for (const {
    api,
    labels: { group, version, resource, subresource },
  } of series) {
    if (api?.isDeprecated !== true) continue;
    // No served API has a release in which it will be removed.
    const labels = { group, removed_release: '', resource, subresource, version };
    samples.set(Object.values(labels).join('/'), { labels, value: 1 });
  }
  const help = 'Deprecated APIs that have been requested.';
  return metric('gauge', 'apiserver_requested_deprecated_apis', help, [...samples.values()]);
}

const buildInfoFields = [
  'buildDate',
  'compiler',
  'gitCommit',
  'gitTreeState',
  'gitVersion',
  'goVersion',
  'major',
  'minor',
  'platform',
];

const toSnakeCase = (name: string): string =>
  name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

function buildFamilies({ version, featureGates }: MetricsDeps): MetricFamily[] {
  const labels = Object.fromEntries(
    buildInfoFields.map((field) => [toSnakeCase(field), version[field] ?? '']),
  );
  return [
    metric(
      'gauge',
      'kubernetes_build_info',
      'Always 1, with the fields of /version as labels.',
      1,
      labels,
    ),
    metric(
      'gauge',
      'kubernetes_feature_enabled',
      'Whether a feature gate that affects the API is enabled. It has no `stage` label.',
      [...featureGates()].map(([name, isEnabled]) => ({
        labels: { name },
        value: Number(isEnabled),
      })),
    ),
  ];
}

function requestFamilies({ requests, auditLog }: MetricsDeps): MetricFamily[] {
  return [
    metric(
      'gauge',
      'apiserver_current_inflight_requests',
      'Number of in-flight requests, excluding long-running requests.',
      byKind(requests.inFlight),
    ),
    metric(
      'counter',
      'apiserver_dropped_requests_total',
      'Number of requests rejected with 429.',
      byKind(requests.rejected),
    ),
    metric(
      'gauge',
      'apiserver_longrunning_requests',
      'Number of open watches.',
      byGroupVersion(requests.longRunning, 'resource', { verb: 'WATCH' }),
    ),
    metric(
      'counter',
      'apiserver_watch_events_total',
      'Events sent to watchers.',
      byGroupVersion(requests.watchEvents, 'kind'),
    ),
    metric(
      'counter',
      'apiserver_audit_error_total',
      'Number of audit events that could not be written.',
      auditLog?.dropped ?? 0,
    ),
    metric(
      'counter',
      'apiserver_audit_requests_rejected_total',
      'Number of requests that were refused because the audit log was stalled.',
      auditLog?.rejected ?? 0,
    ),
  ];
}

const byKind = ({ readOnly, mutating }: KindCount): MetricLine[] => [
  { labels: { request_kind: 'readOnly' }, value: readOnly },
  { labels: { request_kind: 'mutating' }, value: mutating },
];

/** Builds samples from counts that are keyed by `group/version/name`. */
const byGroupVersion = (
  counts: ReadonlyMap<string, number>,
  label: string,
  extraLabels: Labels = {},
): MetricLine[] =>
  [...counts].map(([key, value]) => {
    const [group, version, name] = splitKey(key);
    return { labels: { ...extraLabels, group, version, [label]: name }, value };
  });

/** With these metrics of the member, the alerts in manifests/config need only the API port. */
const alertMetrics =
  /^(frontdesk_|etcd_server_leader_changes_|etcd_disk_wal_fsync_|etcd_network_active_peers)/;

const memberFamilies = (node: MemberApi): MetricFamily[] =>
  node.metrics().filter(({ name }) => alertMetrics.test(name));

const storeGauges: readonly [name: string, help: string, read: (status: StoreStatus) => number][] =
  [
    [
      'etcd_server_has_leader',
      'Whether a leader exists (1) or not (0).',
      (status) => Number(status.hasLeader),
    ],
    [
      'etcd_server_is_leader',
      'Whether this member is the leader (1) or not (0).',
      (status) => Number(status.isLeader),
    ],
    ['etcd_mvcc_db_total_size_in_bytes', 'Size of the store.', (status) => status.sizeBytes],
    ['etcd_server_quota_backend_bytes', 'Storage quota in bytes.', (status) => status.quotaBytes],
    ['etcd_debugging_mvcc_current_revision', 'Revision of the store.', (status) => status.revision],
    [
      'etcd_debugging_mvcc_compact_revision',
      'Revision of the last compaction.',
      (status) => status.compactRevision,
    ],
  ];

/** The samples are omitted if the store is unavailable. */
async function storeFamilies(store: KeyValueStore): Promise<MetricFamily[]> {
  const status = await store.status().catch(() => undefined);
  const gauge = (name: string, help: string, value: number | undefined, labels?: Labels) =>
    metric('gauge', name, help, value ?? [], labels);
  return [
    ...storeGauges.map(([name, help, read]) => gauge(name, help, status && read(status))),
    gauge('apiserver_storage_size_bytes', 'Size of the store.', status?.sizeBytes, {
      storage_cluster_id: 'etcd-0',
    }),
    // An embedded member reports its alarms itself.
    ...(status && store.isRemote ? [alarmMetric((alarm) => status.alarms.includes(alarm))] : []),
  ];
}

const encryptionFamilies = (deps: MetricsDeps): MetricFamily[] => [
  metric(
    'gauge',
    'frontdesk_undecryptable_objects',
    'Cached objects for which the server has no encryption key.',
    deps.undecryptableObjects(),
  ),
  metric(
    'gauge',
    'frontdesk_encryption_key_conflict',
    "Whether the encryption keys conflict with another server's (1) or not (0).",
    Number(deps.hasKeyConflict()),
  ),
  metric(
    'gauge',
    'frontdesk_keys_command_running',
    'Whether `keys encrypt` or `keys replace` is running in the cluster (1) or not (0).',
    Number(deps.isKeysCommandRunning()),
  ),
];

async function objectsFamily({ storedObjects }: MetricsDeps): Promise<MetricFamily> {
  const counts = await storedObjects().catch(() => new Map<string, number>());
  const samples = [...counts].map(([resource, value]) => ({ labels: { resource }, value }));
  return metric('gauge', 'apiserver_storage_objects', 'Objects stored, by resource.', samples);
}
