// The APF metrics, under upstream's names.
import {
  metric,
  type BucketCounts,
  type Labels,
  type MetricFamily,
  type MetricLine,
} from '../../../runtime/metrics/metrics.ts';
import type { FlowCounters } from './counters.ts';
import type { FlowController } from './controller.ts';
import type { PriorityLevel } from './priority-level.ts';

const prefix = 'apiserver_flowcontrol_';

type GaugeSpecs<T> = readonly (readonly [
  name: string,
  help: string,
  read: (source: T) => number,
])[];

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

export function flowControlMetrics({ levels, counts }: FlowController): MetricFamily[] {
  const limited = levels.filter(({ isExempt }) => !isExempt);
  const bySchema = (
    type: MetricFamily['type'],
    name: string,
    help: string,
    linesOf: (counters: FlowCounters, labels: Labels) => MetricLine[],
  ): MetricFamily => {
    const lines = counts.flatMap((counters) =>
      linesOf(counters, { priority_level: counters.level, flow_schema: counters.schema }),
    );
    return metric(type, prefix + name, help, lines);
  };
  return [
    ...levelGauges.map(([name, help, read]) => {
      const lines = limited.map((level) => ({
        labels: { priority_level: level.name },
        value: read(level),
      }));
      return metric('gauge', prefix + name, help, lines);
    }),
    ...schemaGauges.map(([name, help, read]) =>
      bySchema('gauge', name, help, (counters, labels) => [{ labels, value: read(counters) }]),
    ),
    bySchema(
      'counter',
      'dispatched_requests_total',
      'Number of requests dispatched for execution.',
      ({ dispatched }, labels) => [{ labels, value: dispatched }],
    ),
    bySchema(
      'counter',
      'rejected_requests_total',
      'Number of rejected requests, by reason.',
      ({ rejected }, labels) =>
        Object.entries(rejected)
          .filter(([, value]) => value > 0)
          .map(([reason, value]) => ({ labels: { ...labels, reason }, value })),
    ),
    bySchema(
      'histogram',
      'request_wait_duration_seconds',
      'Time that requests spent queued, in seconds.',
      ({ waitSeconds, rejectedWaitSeconds }, labels) => [
        ...linesIfUsed(waitSeconds, { execute: 'true', ...labels }),
        ...linesIfUsed(rejectedWaitSeconds, { execute: 'false', ...labels }),
      ],
    ),
    bySchema(
      'histogram',
      'request_execution_seconds',
      'Time that requests spent executing, in seconds.',
      ({ executionSeconds }, labels) => linesIfUsed(executionSeconds, labels),
    ),
  ];
}

const linesIfUsed = (buckets: BucketCounts, labels: Labels): MetricLine[] =>
  buckets.count === 0 ? [] : buckets.lines(labels);
