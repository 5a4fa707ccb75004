import { Fault } from '../../../cluster/test-controls/fault.ts';
import { FaultyWatch } from '../../../cluster/test-controls/faulty-watch.ts';
import { until } from '../../support/until.ts';

function lagWatch(ms, readLagClock) {
  const received = [];
  const logged = { request: { query: new URLSearchParams() }, context: {}, onLateEvents() {} };
  const sink = { send: (events) => received.push(...events) > 0 };
  const watch = new FaultyWatch(sink, logged, readLagClock);
  watch.affect(new Fault(1, { action: { type: 'watch-lag', ms } }, 0));
  return { watch, received };
}

it('FaultyWatch holds an event until its lag has passed on the lag clock', async () => {
  const clock = { ms: 0, reads: 0 };
  const { watch, received } = lagWatch(200, () => {
    clock.reads += 1;
    return clock.ms;
  });
  watch.send(['a']);
  // The second read follows the lag in real time.
  await until(() => clock.reads >= 2);
  expect(received).toEqual([]);
  clock.ms = 200;
  await watch.drained();
  expect(received).toEqual(['a']);
});
