// Serves /metrics in the Prometheus text format, under upstream's metric names. The values are
// counted elsewhere, so counting does not depend on this lazily loaded module.
import { Counter, Gauge, Registry } from 'prom-client';
import {
  metric,
  formatMetrics,
  type KeyValueStore,
  type MetricFamily,
  type MemberApi,
  type StoreStatus,
} from '../../../store/index.js';
import type { Reply } from '../request-context.js';
import type { FlowController } from '../flow-control/controller.js';
import { flowControlMetrics, flowControlHistograms } from '../flow-control/metrics.js';
import { metricsPage } from './request-metrics-writer.js';
import { RuntimeMetrics } from './runtime-metrics.js';
import type { KindCount, RequestMetrics } from '../filters/request-metrics.js';

export interface MetricsDeps {
  readonly fairness: FlowController;
  readonly requests: RequestMetrics;
  readonly store: KeyValueStore;
  /** Returns the number of stored objects by `plural.group`. */
  readonly storedObjects: () => Promise<ReadonlyMap<string, number>>;
  readonly auditDropped: () => number;
  /** Returns the authentication and authorization metrics. */
  readonly access: () => readonly MetricFamily[];
  /** Undefined if the store runs in another process. */
  readonly node: MemberApi | undefined;
  /** Aborts when the cluster shuts down. */
  readonly lifetime: AbortSignal;
}

export function createMetricsHandler(deps: MetricsDeps): () => Promise<Reply> {
  const registry = new Registry();
  const runtime = new RuntimeMetrics(deps.lifetime);
  return async () => {
    const families = [
      ...(await runtime.families()),
      ...requestFamilies(deps),
      ...flowControlMetrics(deps.fairness),
      ...(await storeFamilies(deps.store)),
      ...snapshotFamilies(deps.node),
      await objectsFamily(deps),
    ];
    // Rebuild the registry for each scrape, because label names are derived from the samples.
    registry.clear();
    for (const family of families) addTo(registry, family);
    registry.registerMetric(runtime.collections);
    const others = formatMetrics([...flowControlHistograms(deps.fairness), ...deps.access()]);
    const rest = `${await registry.metrics()}\n${others}\n`;
    const chunks = metricsPage(rest, deps.requests);
    return { type: 'chunks', code: 200, contentType: registry.contentType, chunks };
  };
}

function addTo(registry: Registry, { type, name, help, lines }: MetricFamily): void {
  const labelNames = Object.keys(lines[0]?.labels ?? {});
  const options = { name, help, labelNames, registers: [registry] };
  if (type === 'counter') {
    const counter = new Counter(options);
    for (const { labels, value } of lines) counter.inc(labels, value);
  } else {
    const gauge = new Gauge(options);
    // A gauge without samples would otherwise report 0.
    if (lines.length === 0) gauge.remove();
    for (const { labels, value } of lines) gauge.set(labels, value);
  }
}

function requestFamilies({ requests, auditDropped }: MetricsDeps): MetricFamily[] {
  return [
    family(
      'gauge',
      'apiserver_current_inflight_requests',
      'Number of in-flight requests, excluding long-running requests.',
      byKind(requests.inFlight),
    ),
    family(
      'counter',
      'apiserver_dropped_requests_total',
      'Number of requests rejected with 429.',
      byKind(requests.rejected),
    ),
    family(
      'gauge',
      'apiserver_longrunning_requests',
      'Number of open watches.',
      byGroupVersion(requests.longRunning, 'resource', { verb: 'WATCH' }),
    ),
    family(
      'counter',
      'apiserver_watch_events_total',
      'Events sent to watchers.',
      byGroupVersion(requests.watchEvents, 'kind'),
    ),
    metric(
      'counter',
      'apiserver_audit_error_total',
      'Number of audit events that could not be written.',
      auditDropped(),
    ),
  ];
}

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

const family = (
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  samples: readonly Sample[],
): MetricFamily => ({
  name,
  type,
  help,
  lines: samples.map(([labels, value]) => ({ suffix: '', labels, value })),
});

const byKind = ({ readOnly, mutating }: KindCount): Sample[] => [
  [{ request_kind: 'readOnly' }, readOnly],
  [{ request_kind: 'mutating' }, mutating],
];

/** Builds samples from counts that are keyed by `group/version/name`. */
const byGroupVersion = (
  counts: ReadonlyMap<string, number>,
  label: string,
  extraLabels: Readonly<Record<string, string>> = {},
): Sample[] =>
  [...counts].map(([key, count]) => {
    const [group = '', version = '', name = ''] = key.split('/');
    return [{ ...extraLabels, group, version, [label]: name }, count];
  });

/**
 * Returns the member's snapshot metrics, which etcd does not have. They exist only if snapshots are
 * scheduled.
 */
const snapshotFamilies = (node: MemberApi | undefined): MetricFamily[] =>
  (node?.metrics() ?? []).filter(({ name }) => name.startsWith('frontdesk_snapshot_'));

const storeGauges: readonly [name: string, help: string, read: (status: StoreStatus) => number][] =
  [
    [
      'etcd_server_has_leader',
      'Whether a leader exists (1) or not (0).',
      (s) => Number(s.hasLeader),
    ],
    [
      'etcd_server_is_leader',
      'Whether this member is the leader (1) or not (0).',
      (s) => Number(s.isLeader),
    ],
    ['etcd_mvcc_db_total_size_in_bytes', 'Size of the store.', (s) => s.sizeBytes],
    ['etcd_server_quota_backend_bytes', 'Storage quota in bytes.', (s) => s.quotaBytes],
    ['etcd_debugging_mvcc_current_revision', 'Revision of the store.', (s) => s.revision],
    [
      'etcd_debugging_mvcc_compact_revision',
      'Revision of the last compaction.',
      (s) => s.compactRevision,
    ],
  ];

/** The samples are omitted if the store is unavailable. */
async function storeFamilies(store: KeyValueStore): Promise<MetricFamily[]> {
  const status = await store.status().catch(() => undefined);
  return storeGauges.map(([name, help, read]) =>
    family('gauge', name, help, status === undefined ? [] : [[{}, read(status)]]),
  );
}

async function objectsFamily({ storedObjects }: MetricsDeps): Promise<MetricFamily> {
  const counts = await storedObjects().catch(() => new Map<string, number>());
  const samples = [...counts].map(([resource, count]): Sample => [{ resource }, count]);
  return family('gauge', 'apiserver_storage_objects', 'Objects stored, by resource.', samples);
}
