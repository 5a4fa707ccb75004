import { FlowCounters } from '../../../../apiserver/http/flow-control/counters.ts';
import { PriorityLevel } from '../../../../apiserver/http/flow-control/priority-level.ts';
import { SeatPool } from '../../../../apiserver/http/flow-control/seat-pool.ts';

/** Returns the state of a FlowController whose level "busy" has had each outcome of a request. */
export function withBusyLevel() {
  const pool = new SeatPool();
  const levels = ['busy', 'idle', 'exempt'].map(
    (name) => new PriorityLevel(name, name === 'exempt', pool),
  );
  const [level] = levels;
  level.applyConfig({
    limits: { nominal: 3, lower: 2, upper: 4, isStrict: true },
    shape: { queues: 8, maxQueueLength: 1 },
  });
  pool.configure(4, [level]);
  const counts = new FlowCounters('team', 'busy');
  const flow = { schema: { name: 'team' }, distinguisher: 'a', counts };
  const request = { user: { name: 'ann' }, info: { verb: 'get', path: '/version' } };
  const enter = (hand, seats, nowMs) => level.enter({ ...flow, hand }, seats, request, nowMs);

  const finished = enter([5], 4, 1000);
  const running = enter([6], 3, 1000);
  level.leave(finished, 3000, 'cancelled');
  level.dispatch(3000);
  const withoutQueue = enter([], 1, 3000);
  for (const reason of ['time-out', 'cancelled', 'cancelled'])
    level.leave(enter([6], 1, 3000), 3500, reason);
  const waiting = enter([6], 2, 4000);
  for (const hand of [[6], [6], [6], []]) enter(hand, 1, 4000);
  return { levels, counts: [counts], tickets: [running, withoutQueue, waiting] };
}
