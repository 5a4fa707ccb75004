// Renders metrics with prom-client, for /metrics on the API port and on the etcd port. Import this
// module lazily, because prom-client is slow to load.
import { Registry, type Metric } from 'prom-client';
import collectMemory from 'prom-client/lib/metrics/osMemoryHeap.js';
import collectMaxFiles from 'prom-client/lib/metrics/processMaxFileDescriptors.js';
import collectOpenFiles from 'prom-client/lib/metrics/processOpenFileDescriptors.js';
import collectStartTime from 'prom-client/lib/metrics/processStartTime.js';
import { metric, type MetricFamily } from './metrics.ts';

/** Plain values that are already read, or a registry of prom-client metrics. */
export type MetricSource = MetricFamily | Registry;

export const metricsContentType: string = Registry.PROMETHEUS_CONTENT_TYPE;

/** Returns the text exposition format. Metric names must be unique across the sources. */
export function formatMetrics(sources: readonly MetricSource[]): Promise<string> {
  const page = new Registry();
  for (const source of sources) {
    const metrics = 'lines' in source ? [toCollector(source)] : source.getMetricsAsArray();
    // Safe because a registry uses only `name` and `get`, and it lists the metrics themselves.
    for (const each of metrics) page.registerMetric(each as unknown as Metric);
  }
  return page.metrics();
}

/** Histogram cannot be set from bucket counts, so a family is registered as a custom collector. */
function toCollector({ name, type, help, lines }: MetricFamily) {
  const values = lines.map(({ suffix = '', labels, value }) => ({
    metricName: name + suffix,
    labels,
    value,
  }));
  return { name, get: () => ({ name, type, help, values }) };
}

// The collectors are chosen one by one, because `collectDefaultMetrics` also starts an event loop
// monitor and a GC observer that can never be stopped.
const processRegistry = new Registry();
for (const collect of [collectMemory, collectStartTime, collectOpenFiles, collectMaxFiles])
  collect(processRegistry);

/** prom-client's CPU collector is not used, because it omits the time before its registration. */
export function processMetrics(): MetricSource[] {
  const { user, system } = process.cpuUsage();
  const cpu = (name: string, mode: string, microseconds: number): MetricFamily =>
    metric('counter', name, `Total ${mode} CPU time spent in seconds.`, microseconds / 1e6);
  return [
    cpu('process_cpu_seconds_total', 'user and system', user + system),
    cpu('process_cpu_user_seconds_total', 'user', user),
    cpu('process_cpu_system_seconds_total', 'system', system),
    processRegistry,
  ];
}

/** Returns the file descriptor metrics under etcd's names. They exist only on Linux. */
export async function etcdFileMetrics(): Promise<MetricFamily[]> {
  const alias = async (name: string, help: string, original: string): Promise<MetricFamily[]> => {
    const { values = [] } = (await processRegistry.getSingleMetric(original)?.get()) ?? {};
    return values.map(({ value }) => metric('gauge', name, help, value));
  };
  return [
    ...(await alias('os_fd_used', 'The number of used file descriptors.', 'process_open_fds')),
    ...(await alias('os_fd_limit', 'The file descriptor limit.', 'process_max_fds')),
  ];
}
