// The APF metrics, under upstream's names.
import type { MetricFamily } from '../../../store/index.js';
import {
  timeBuckets,
  type FlowCounters,
  type RejectReason,
  type DurationHistogram,
} from './counters.js';
import type { FlowController } from './controller.js';
import type { PriorityLevel } from './priority-level.js';

const prefix = 'apiserver_flowcontrol_';

type GaugeSpecs<T> = readonly (readonly [name: string, help: string, read: (of: T) => number])[];

const levelGauges: GaugeSpecs<PriorityLevel> = [
  [
    'nominal_limit_seats',
    'Nominal number of seats of a priority level.',
    ({ limits }) => limits.nominal,
  ],
  [
    'lower_limit_seats',
    'Number of seats that a priority level never lends.',
    ({ limits }) => limits.lower,
  ],
  [
    'upper_limit_seats',
    'Maximum number of seats of a priority level, including borrowed seats.',
    ({ limits }) => limits.upper,
  ],
];

const schemaGauges: GaugeSpecs<FlowCounters> = [
  ['current_executing_requests', 'Number of executing requests.', ({ running }) => running],
  [
    'current_executing_seats',
    'Number of seats occupied by executing requests.',
    ({ seatsUsed }) => seatsUsed,
  ],
  ['current_inqueue_requests', 'Number of queued requests.', ({ waiting }) => waiting],
  [
    'current_inqueue_seats',
    'Number of seats needed by queued requests.',
    ({ seatsWaiting }) => seatsWaiting,
  ],
];

const rejectReasons: readonly RejectReason[] = [
  'queue-full',
  'concurrency-limit',
  'time-out',
  'cancelled',
];

export function flowControlMetrics({ levels, counts }: FlowController): MetricFamily[] {
  const limited = levels.filter(({ isExempt }) => !isExempt);
  return [
    ...levelGauges.map(([name, help, read]) =>
      family('gauge', name, help, limited, (level) => [
        [{ priority_level: level.name }, read(level)],
      ]),
    ),
    ...schemaGauges.map(([name, help, read]) =>
      family('gauge', name, help, counts, (counters) => [[labelsOf(counters), read(counters)]]),
    ),
    family(
      'counter',
      'dispatched_requests_total',
      'Number of requests dispatched for execution.',
      counts,
      (counters) => [[labelsOf(counters), counters.dispatched]],
    ),
    family(
      'counter',
      'rejected_requests_total',
      'Number of rejected requests, by reason.',
      counts,
      (counters) =>
        rejectReasons
          .filter((reason) => counters.rejected[reason] > 0)
          .map((reason) => [{ ...labelsOf(counters), reason }, counters.rejected[reason]]),
    ),
  ];
}

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

const family = <T>(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  items: readonly T[],
  samplesOf: (item: T) => readonly Sample[],
): MetricFamily => ({
  name: prefix + name,
  type,
  help,
  lines: items.flatMap(samplesOf).map(([labels, value]) => ({ suffix: '', labels, value })),
});

const labelsOf = ({ schema, level }: FlowCounters) => ({
  priority_level: level,
  flow_schema: schema,
});

/** Returns the APF wait and execution time histograms. */
export function flowControlHistograms({ counts }: FlowController): MetricFamily[] {
  const waits = counts.flatMap((counters) => [
    ...histogramLines(counters.waits, { execute: 'true', ...labelsOf(counters) }),
    ...histogramLines(counters.rejectedWaits, { execute: 'false', ...labelsOf(counters) }),
  ]);
  const runs = counts.flatMap((counters) => histogramLines(counters.runs, labelsOf(counters)));
  const histogram = (name: string, help: string, lines: MetricFamily['lines']): MetricFamily => ({
    name: prefix + name,
    type: 'histogram',
    help,
    lines,
  });
  return [
    histogram(
      'request_wait_duration_seconds',
      'Time that requests spent queued, in seconds.',
      waits,
    ),
    histogram('request_execution_seconds', 'Time that requests spent executing, in seconds.', runs),
  ];
}

function histogramLines(
  { count, sumSeconds, buckets }: DurationHistogram,
  labels: Readonly<Record<string, string>>,
): MetricFamily['lines'] {
  if (count === 0) return [];
  let cumulative = 0;
  const bounds = [...timeBuckets.map(String), '+Inf'];
  return [
    ...bounds.map((le, index) => {
      cumulative += buckets[index] ?? 0;
      return { suffix: '_bucket' as const, labels: { ...labels, le }, value: cumulative };
    }),
    { suffix: '_sum', labels, value: sumSeconds },
    { suffix: '_count', labels, value: count },
  ];
}
