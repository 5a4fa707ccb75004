import { ProcessMemory } from '../../../runtime/memory/process-memory.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

const gib = 2 ** 30;

it.each([
  ['raised', gib, 4 * gib, 4 * gib],
  ['lowered', 4 * gib, gib, gib],
  ['set', Infinity, gib, gib],
  ['removed', gib, Infinity, undefined],
])('a memory limit that is %s takes effect within 2 s', async (_, before, after, expected) => {
  const clock = new SteppedClock();
  let limitBytes = before;
  const process = new ProcessMemory(new Memory(), () => limitBytes);
  void process.followContainer(clock);
  limitBytes = after;
  await clock.settle(2_000);
  expect(process.measureContainer()?.limitBytes).toBe(expected);
});
