import { suspendableClock } from '../../playground/cluster/suspendable-clock.ts';
import { SteppedClock } from '../support/clocks/stepped-clock.ts';

it('a suspension stops the timers and the monotonic time, but not Unix time', () => {
  const base = new SteppedClock();
  const clock = suspendableClock(base);
  const fired: [string, number][] = [];
  const after = (delayMs: number, name: string) =>
    clock.after(delayMs, () => fired.push([name, clock.monotonic()]));
  after(10, 'finished');
  after(100, 'interrupted');
  const cancel = after(100, 'canceled');
  base.advance(40);

  clock.setSuspended(true);
  after(20, 'set meanwhile');
  cancel();
  expect(base.timerCount).toBe(0);
  base.advance(60_000);
  clock.setSuspended(false);
  expect([clock.monotonic(), clock.now()]).toEqual([40, 60_040]);

  // The page also resumes a cluster that it has not yet suspended.
  clock.setSuspended(false);
  base.advance(1000);
  expect(fired).toEqual([
    ['finished', 10],
    ['set meanwhile', 60],
    ['interrupted', 100],
  ]);
});
