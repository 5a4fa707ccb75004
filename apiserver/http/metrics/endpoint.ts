// /metrics: everything counted elsewhere, printed in Prometheus' text form under upstream's names. A new metric is a row in one
// of the functions below. Loaded with apiserver/http/endpoints/non-resource-routes.ts; counting does not wait for it. The families of requests: request-metrics-writer.ts.
import { Counter, Gauge, Registry } from 'prom-client';
import {
  metric,
  metricsText,
  type KeyValueStore,
  type MetricFamily,
  type StoreNode,
  type StoreStatus,
} from '../../../store/index.js';
import type { Reply } from '../request-context.js';
import type { Fairness } from '../flow-control/controller.js';
import { flowFamilies, flowTimes } from '../flow-control/metrics.js';
import { metricsPage } from './request-metrics-writer.js';
import { RuntimeMetrics } from './runtime-metrics.js';
import type { KindCount, RequestMetrics } from '../filters/request-metrics.js';

export interface MetricsParts {
  readonly fairness: Fairness;
  readonly requests: RequestMetrics;
  readonly store: KeyValueStore;
  /** Objects stored, by `plural.group`. */
  readonly storedObjects: () => Promise<ReadonlyMap<string, number>>;
  readonly auditDropped: () => number;
  /** Of those who say who users are, and what they may do. */
  readonly access: () => readonly MetricFamily[];
  /** Undefined: the store is not in this process. */
  readonly node: StoreNode | undefined;
  /** Of the cluster. */
  readonly lifetime: AbortSignal;
}

export function metricsPrinter(parts: MetricsParts): () => Promise<Reply> {
  const registry = new Registry();
  const runtime = new RuntimeMetrics(parts.lifetime);
  return async () => {
    const families = [
      ...(await runtime.families()),
      ...requestFamilies(parts),
      ...flowFamilies(parts.fairness),
      ...(await storeFamilies(parts.store)),
      ...snapshotFamilies(parts.node),
      await objectsFamily(parts),
    ];
    // Made anew for each page: which labels a metric has comes with its values.
    registry.clear();
    for (const family of families) addTo(registry, family);
    registry.registerMetric(runtime.collections);
    const others = metricsText([...flowTimes(parts.fairness), ...parts.access()]);
    const rest = `${await registry.metrics()}\n${others}\n`;
    const chunks = metricsPage(rest, parts.requests);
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
    // Without a value it would say 0.
    if (lines.length === 0) gauge.remove();
    for (const { labels, value } of lines) gauge.set(labels, value);
  }
}

function requestFamilies({ requests, auditDropped }: MetricsParts): MetricFamily[] {
  return [
    family(
      'gauge',
      'apiserver_current_inflight_requests',
      'Requests being served, long-running ones left out.',
      byKind(requests.inFlight),
    ),
    family(
      'counter',
      'apiserver_dropped_requests_total',
      'Requests refused with 429.',
      byKind(requests.rejected),
    ),
    family(
      'gauge',
      'apiserver_longrunning_requests',
      'Watches open.',
      byPlace(requests.longRunning, 'resource', { verb: 'WATCH' }),
    ),
    family(
      'counter',
      'apiserver_watch_events_total',
      'Events sent to watchers.',
      byPlace(requests.watchEvents, 'kind'),
    ),
    metric(
      'counter',
      'apiserver_audit_error_total',
      'Audit lines that could not be written.',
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

/** `counts`: by `group/version/name`. */
const byPlace = (
  counts: ReadonlyMap<string, number>,
  label: string,
  more: Readonly<Record<string, string>> = {},
): Sample[] =>
  [...counts].map(([place, count]) => {
    const [group = '', version = '', name = ''] = place.split('/');
    return [{ ...more, group, version, [label]: name }, count];
  });

/** Of the member's own only those that etcd does not have; none unless snapshots are scheduled. */
const snapshotFamilies = (node: StoreNode | undefined): MetricFamily[] =>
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
      'Whether this member leads (1) or not (0).',
      (s) => Number(s.isLeader),
    ],
    ['etcd_mvcc_db_total_size_in_bytes', 'Size of the store.', (s) => s.sizeBytes],
    ['etcd_server_quota_backend_bytes', 'Most the store may hold.', (s) => s.quotaBytes],
    ['etcd_debugging_mvcc_current_revision', 'Revision of the store.', (s) => s.revision],
    [
      'etcd_debugging_mvcc_compact_revision',
      'Revision below which history is gone.',
      (s) => s.compactRevision,
    ],
  ];

/** A store that is away leaves its figures out. */
async function storeFamilies(store: KeyValueStore): Promise<MetricFamily[]> {
  const status = await store.status().catch(() => undefined);
  return storeGauges.map(([name, help, read]) =>
    family('gauge', name, help, status === undefined ? [] : [[{}, read(status)]]),
  );
}

async function objectsFamily({ storedObjects }: MetricsParts): Promise<MetricFamily> {
  const counts = await storedObjects().catch(() => new Map<string, number>());
  const samples = [...counts].map(([resource, count]): Sample => [{ resource }, count]);
  return family('gauge', 'apiserver_storage_objects', 'Objects stored, by resource.', samples);
}
