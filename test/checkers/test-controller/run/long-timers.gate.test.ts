import { LongTimers } from '../../../../checkers/test-controller/run/long-timers.ts';
import { retryLabel } from '../../../../controllers/framework/reconcile/runner.ts';
import { SimulatedClock } from '../../../../controllers/framework/reconcile/simulated-clock.ts';

/** Sets timers in a step with a quiet period of 3 s, and lets a minute pass. */
function runStep(cleanDelaysMs, delaysMs, label = 'kubelet') {
  const clock = new SimulatedClock({ now: () => 0, after: () => () => undefined });
  const timers = new LongTimers(3000);
  clock.gate = timers;
  timers.beginStep(cleanDelaysMs);
  const fired = [];
  const cancellations = delaysMs.map((ms) => clock.at(ms, label, () => fired.push(ms)));
  clock.advance(60_000);
  return { clock, timers, fired, cancellations };
}

it.each([
  ['a short timer', [], [3000, 10_000], [3000]],
  ['a long timer like one of the clean runs', [10_000], [5000, 9200, 40_000], [9200]],
  ['as many long timers as in the clean runs', [10_000], [10_000, 10_000], [10_000]],
])('LongTimers fires only %s', (_, cleanDelaysMs, delaysMs, expected) => {
  expect(runStep(cleanDelaysMs, delaysMs).fired).toEqual(expected);
});

it('LongTimers never holds the retry of a built-in controller', () => {
  expect(runStep([], [10_000], `job-controller ${retryLabel}`).fired).toEqual([10_000]);
});

it('a held timer is no pending work, and fires once its step begins or it is released', () => {
  const { clock, timers, fired, cancellations } = runStep([], [10_000, 20_000, 40_000]);
  expect(clock.timersUntil(Infinity)).toEqual([]);
  timers.beginStep([20_000]);
  clock.advance(0);
  expect(fired).toEqual([20_000]);
  cancellations[0]();
  timers.release();
  clock.advance(0);
  expect(timers.firedDelaysMs).toEqual([20_000, 40_000]);
  expect(clock.hasOverdueTimer).toBe(false);
});
