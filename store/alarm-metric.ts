// The metric of a store's alarms, which a member and a client of an external etcd both report.
import { metric, type MetricFamily } from '../runtime/metrics/metrics.ts';
import type { AlarmType } from './kv.ts';

export function alarmMetric(isActive: (alarm: AlarmType) => boolean): MetricFamily {
  const lines = (['nospace', 'corrupt'] as const).map((alarm) => ({
    labels: { alarm: alarm.toUpperCase() },
    value: Number(isActive(alarm)),
  }));
  return metric(
    'gauge',
    'frontdesk_store_alarm',
    'Whether an alarm is active (1) or not (0).',
    lines,
  );
}
