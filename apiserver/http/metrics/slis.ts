// Serves /metrics/slis (KEP-3466): the results of the health checks that clients have requested.
import { metric } from '../../../runtime/metrics/metrics.ts';
import { formatMetrics, metricsContentType } from '../../../runtime/metrics/prometheus.ts';
import type { CheckResultsByKey } from '../endpoints/healthz.ts';
import type { Reply } from '../request-context.ts';

export async function slisReply(resultsByKey: CheckResultsByKey): Promise<Reply> {
  const results = [...resultsByKey.values()];
  const latest = results.map(({ name, endpoint, hasPassed }) => ({
    labels: { name, type: endpoint },
    value: Number(hasPassed),
  }));
  const totals = results.flatMap(({ name, endpoint, counts }) =>
    Object.entries(counts)
      .filter(([, count]) => count > 0)
      .map(([status, value]) => ({ labels: { name, status, type: endpoint }, value })),
  );
  const text = await formatMetrics([
    metric('gauge', 'kubernetes_healthcheck', 'Whether a health check last passed.', latest),
    metric('counter', 'kubernetes_healthchecks_total', 'Results of health checks.', totals),
    metric(
      'gauge',
      'process_start_time_seconds',
      'Start time of the process since the Unix epoch, in seconds.',
      Math.round(performance.timeOrigin / 1000),
    ),
  ]);
  return { type: 'bytes', code: 200, contentType: metricsContentType, body: Buffer.from(text) };
}
