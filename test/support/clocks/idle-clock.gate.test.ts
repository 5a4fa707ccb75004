import { sleep } from '../../../runtime/time/clock.ts';
import { onTestFinished } from '../cleanup.ts';
import { IdleClock } from './idle-clock.ts';

it('IdleClock runs timers by itself, and does not count the time of a blocked process', async () => {
  const clock = new IdleClock();
  clock.resume();
  onTestFinished(() => clock.pause());
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  await sleep(clock, 100);
  expect(clock.monotonic()).toBe(100);
});
