import * as v8 from 'node:v8';
import { expect, it } from '@jest/globals';
import { ContainerMonitor } from '../../runtime/container-monitor.js';
import { SteppedClock } from '../support/clocks/stepped-clock.js';

const gib = 2 ** 30;

it.each([
  ['raised', gib, 4 * gib, 4 * gib],
  ['lowered', 4 * gib, gib, gib],
  ['set', Infinity, gib, gib],
  ['removed', gib, Infinity, undefined],
])('a memory limit that is %s takes effect within 2 s', async (_, before, after, expected) => {
  const clock = new SteppedClock();
  let limitBytes = before;
  let resizes = 0;
  const monitor = new ContainerMonitor(v8, () => limitBytes);
  monitor.onResize = () => resizes++;
  void monitor.run(clock);
  limitBytes = after;
  await clock.settle(2_000);
  expect(monitor.measure()?.limitBytes).toBe(expected);
  await clock.settle(2_000);
  expect(resizes).toBe(1);
});
