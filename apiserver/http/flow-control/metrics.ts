// The APF metrics, under upstream's names.
import type { MetricFamily } from '../../../store/index.js';
import { timeBuckets, type Counts, type Refusal, type Times } from './counters.js';
import type { Fairness } from './controller.js';
import type { Level } from './priority-level.js';

const prefix = 'apiserver_flowcontrol_';

type Rows<T> = readonly (readonly [name: string, help: string, read: (of: T) => number])[];

const ofLevels: Rows<Level> = [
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

const ofSchemas: Rows<Counts> = [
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

const refusals: readonly Refusal[] = ['queue-full', 'concurrency-limit', 'time-out', 'cancelled'];

export function flowFamilies({ levels, counts }: Fairness): MetricFamily[] {
  const limited = levels.filter(({ isExempt }) => !isExempt);
  return [
    ...ofLevels.map(([name, help, read]) =>
      family('gauge', name, help, limited, (level) => [
        [{ priority_level: level.name }, read(level)],
      ]),
    ),
    ...ofSchemas.map(([name, help, read]) =>
      family('gauge', name, help, counts, (one) => [[labelsOf(one), read(one)]]),
    ),
    family(
      'counter',
      'dispatched_requests_total',
      'Number of requests dispatched for execution.',
      counts,
      (one) => [[labelsOf(one), one.dispatched]],
    ),
    family(
      'counter',
      'rejected_requests_total',
      'Number of rejected requests, by reason.',
      counts,
      (one) =>
        refusals
          .filter((reason) => one.refused[reason] > 0)
          .map((reason) => [{ ...labelsOf(one), reason }, one.refused[reason]]),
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

const labelsOf = ({ schema, level }: Counts) => ({ priority_level: level, flow_schema: schema });

/** Returns the APF wait and execution time histograms. */
export function flowTimes({ counts }: Fairness): MetricFamily[] {
  const waits = counts.flatMap((one) => [
    ...linesOf(one.waits, { execute: 'true', ...labelsOf(one) }),
    ...linesOf(one.vainWaits, { execute: 'false', ...labelsOf(one) }),
  ]);
  const runs = counts.flatMap((one) => linesOf(one.runs, labelsOf(one)));
  const histogram = (name: string, help: string, lines: MetricFamily['lines']): MetricFamily => ({
    ...{ name: prefix + name, type: 'histogram', help, lines },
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

function linesOf(
  { count, sumSeconds, buckets }: Times,
  labels: Readonly<Record<string, string>>,
): MetricFamily['lines'] {
  if (count === 0) return [];
  let below = 0;
  const bounds = [...timeBuckets.map(String), '+Inf'];
  return [
    ...bounds.map((le, at) => {
      below += buckets[at] ?? 0;
      return { suffix: '_bucket' as const, labels: { ...labels, le }, value: below };
    }),
    { suffix: '_sum', labels, value: sumSeconds },
    { suffix: '_count', labels, value: count },
  ];
}
