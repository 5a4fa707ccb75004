// The names, types and buckets are those of kube-apiserver.
import { FlowCounters } from '../../../../apiserver/http/flow-control/counters.ts';
import { flowControlMetrics } from '../../../../apiserver/http/flow-control/metrics.ts';
import { withBusyLevel } from './busy-level.ts';

const labels = { priority_level: 'busy', flow_schema: 'team' };

function linesOf(type, name, state = withBusyLevel()) {
  const family = flowControlMetrics(state).find(
    (it) => it.name === `apiserver_flowcontrol_${name}`,
  );
  expect(family).toMatchObject({ type, help: expect.stringMatching(/^[A-Z].*\.$/) });
  return family.lines;
}

it.each([
  ['nominal_limit_seats', 3],
  ['lower_limit_seats', 2],
  ['upper_limit_seats', 4],
])('%s has a sample for each limited level', (name, value) => {
  expect(linesOf('gauge', name)).toEqual([
    { labels: { priority_level: 'busy' }, value },
    { labels: { priority_level: 'idle' }, value: 0 },
  ]);
});

it.each([
  ['gauge', 'current_executing_requests', 2],
  ['gauge', 'current_executing_seats', 4],
  ['gauge', 'current_inqueue_requests', 1],
  ['gauge', 'current_inqueue_seats', 2],
  ['counter', 'dispatched_requests_total', 3],
])('the %s %s is %i', (type, name, value) => {
  expect(linesOf(type, name)).toEqual([{ labels, value }]);
});

it('rejections are counted by reason', () => {
  const reasons = { 'queue-full': 3, 'concurrency-limit': 1, 'time-out': 1, cancelled: 2 };
  expect(linesOf('counter', 'rejected_requests_total')).toEqual(
    Object.entries(reasons).map(([reason, value]) => ({ labels: { ...labels, reason }, value })),
  );
});

it.each([
  ['request_execution_seconds', undefined, 1, 2],
  ['request_wait_duration_seconds', 'true', 3, 2],
  ['request_wait_duration_seconds', 'false', 7, 1.5],
])('%s with execute=%s has %i requests and %d seconds', (name, execute, count, sum) => {
  const lines = linesOf('histogram', name).filter((line) => line.labels.execute === execute);
  expect(lines.slice(-2)).toMatchObject([
    { labels, value: sum },
    { labels, value: count },
  ]);
  expect(lines.flatMap((line) => line.labels.le ?? []).join()).toBe(
    '0,0.005,0.02,0.05,0.1,0.2,0.5,1,2,5,10,15,30,+Inf',
  );
});

it('an unused FlowSchema has no samples of rejections or durations', () => {
  const state = { levels: [], counts: [new FlowCounters('team', 'idle')] };
  expect(linesOf('counter', 'rejected_requests_total', state)).toEqual([]);
  expect(linesOf('histogram', 'request_execution_seconds', state)).toEqual([]);
});
