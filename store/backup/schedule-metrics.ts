// Prometheus metrics for scheduled snapshots.
import { metric, type MetricFamily } from '../../runtime/metrics/metrics.ts';
import type { ScheduleStatus } from './schedule.ts';

export function scheduleMetrics(status: ScheduleStatus): readonly MetricFamily[] {
  const { lastSuccessMs = 0, lastRevision = 0, lastSizeBytes = 0, failures } = status;
  const last = (name: string, help: string, value: number): MetricFamily =>
    metric('gauge', `frontdesk_snapshot_last_${name}`, help, value);
  return [
    last(
      'success_timestamp_seconds',
      'Unix time of the last successful scheduled snapshot, or 0 if none.',
      lastSuccessMs / 1000,
    ),
    last('revision', 'Revision of the last scheduled snapshot.', lastRevision),
    last('size_bytes', 'Size of the last scheduled snapshot of this process.', lastSizeBytes),
    metric(
      'gauge',
      'frontdesk_snapshot_interval_seconds',
      'Interval between scheduled snapshots.',
      status.intervalMs / 1000,
    ),
    metric(
      'counter',
      'frontdesk_snapshot_failures_total',
      'Scheduled snapshots that failed.',
      failures,
    ),
  ];
}
