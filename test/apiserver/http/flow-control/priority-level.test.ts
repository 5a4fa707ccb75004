import { FlowCounters } from '../../../../apiserver/http/flow-control/counters.ts';
import { PriorityLevel } from '../../../../apiserver/http/flow-control/priority-level.ts';
import { SeatPool } from '../../../../apiserver/http/flow-control/seat-pool.ts';

function open(nominal, { isStrict = true, isExempt = false } = {}) {
  const pool = new SeatPool();
  const level = new PriorityLevel('level', isExempt, pool);
  const limits = { nominal, lower: nominal, upper: nominal, isStrict };
  level.applyConfig({ limits, shape: { queues: 10_000, maxQueueLength: 2 } });
  pool.configure(nominal, [level]);
  const counts = new FlowCounters('schema', 'level');
  const enter = (hand, seats = 1, nowMs = 0) => level.enter({ hand, counts }, seats, {}, nowMs);
  const leave = (ticket, nowMs = 0, extraMs = 0) => {
    level.leave(ticket, nowMs, 'cancelled', extraMs);
    level.dispatch(nowMs);
  };
  return { level, counts, enter, leave };
}
const statesOf = (tickets) => tickets.map(({ state }) => state);

it('a queue is first in, first out, and rejects requests beyond its length limit', () => {
  const { level, counts, enter, leave } = open(3);
  const tickets = [2, 3, 1, 1].map((seats) => enter([0], seats));
  expect(statesOf(tickets)).toEqual(['running', 'waiting', 'waiting', 'over']);
  expect(level).toMatchObject({ running: 1, waiting: 2, isIdle: false, isBelowNominal: true });
  level.leave(tickets[0], 0, 'cancelled');
  expect(level.isIdle).toBe(false);
  level.dispatch(0);
  expect(statesOf(tickets)).toEqual(['over', 'running', 'waiting', 'over']);
  leave(tickets[2]);
  expect(level).toMatchObject({ running: 1, waiting: 0, isIdle: false, isBelowNominal: false });
  for (const ticket of tickets) leave(ticket);
  expect(level).toMatchObject({ seatsUsed: 0, isIdle: true, isQuiescing: false });
  expect(counts).toMatchObject({ running: 0, seatsUsed: 0, waiting: 0, seatsWaiting: 0 });
  expect(counts.rejected).toMatchObject({ 'queue-full': 1, cancelled: 1 });
});

it('a level without queues rejects excess requests, unless it is exempt', () => {
  const { enter, counts } = open(1);
  expect(statesOf([enter([]), enter([])])).toEqual(['running', 'over']);
  expect(counts.rejected['concurrency-limit']).toBe(1);
  const exempt = open(1, { isExempt: true });
  exempt.leave(exempt.enter([]));
  expect(statesOf([exempt.enter([]), exempt.enter([])])).toEqual(['running', 'running']);
  expect(exempt.level.seatsUsed).toBe(0);
});

it('a request joins the shortest queue of its hand, and then the one with the fewest seats', () => {
  const { enter } = open(5);
  const indexes = [2, 1, 1, 1, 1, 1, 1, 1].map((seats) => enter([0, 1], seats).queue.index);
  expect(indexes).toEqual([0, 1, 1, 0, 1, 0, 1, 0]);
});

it('idle queues run one-seat requests in a full level, up to its nominal limit', () => {
  const { level, enter, leave } = open(2, { isStrict: false });
  enter([0], 2);
  expect(statesOf([enter([1], 2), enter([1])])).toEqual(['waiting', 'waiting']);
  const tickets = [2, 2, 3, 4].map((index) => enter([index]));
  expect(statesOf(tickets)).toEqual(['running', 'waiting', 'running', 'waiting']);
  leave(tickets[0]);
  expect(statesOf(tickets)).toEqual(['over', 'running', 'running', 'waiting']);
  expect(level.seatsUsed).toBe(2);
});

it('a queue is charged seats times duration, and an idle one gains no credit', () => {
  const { enter, leave } = open(10);
  const first = enter([0], 2, 100);
  leave(first, 150, 7);
  expect(first.queue).toMatchObject({
    virtualTimeMs: 2 * 50 + 7,
    seatsUsed: 0,
    weightedStartMs: 0,
  });
  enter([0], 1, 200);
  const late = enter([1], 3, 200);
  leave(late, 210);
  expect(late.queue.virtualTimeMs).toBe(107 + 3 * 10);
});

it.each([
  [1149, ['waiting', 'running']],
  [1150, ['running', 'waiting']],
  [1151, ['running', 'waiting']],
])(
  'at %i ms, the queue whose running request has used less seat time goes next',
  (nowMs, states) => {
    const { enter, leave } = open(5);
    const blocker = enter([2]);
    // Both have used 150 seat-milliseconds at 1150 ms.
    enter([0], 1, 1000);
    enter([1], 3, 1100);
    const queued = [enter([0], 1, 1100), enter([1], 1, 1100)];
    leave(blocker, nowMs);
    expect(statesOf(queued)).toEqual(states);
  },
);

it('unused queues are deleted each time that there are 1,000', () => {
  const { level, enter, leave } = open(2);
  enter([0]);
  for (let index = 1; index < 2000; index++) leave(enter([index]));
  expect(level.queues.map(({ index }) => index)).toEqual([0, 1999]);
});

it('a new configuration keeps the queues unless their number changes', () => {
  const { level, enter } = open(1);
  const { queue } = enter([0]);
  level.applyConfig(level);
  expect(level.queues).toEqual([queue]);
  level.applyConfig({ limits: level.limits, shape: { queues: 2 } });
  expect(level.queues).toEqual([]);
});

it('a quiescing level lends all of its seats', () => {
  const { level } = open(3);
  level.quiesce();
  expect(level).toMatchObject({ isQuiescing: true, limits: { nominal: 3, lower: 0 } });
});
