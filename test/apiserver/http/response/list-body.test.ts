// The first list after a change serializes its entries in time slices of a few milliseconds.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { serializeEntries } from '../../../../apiserver/http/response/list-body.ts';
import { scheduler } from '../../../../runtime/scheduler/scheduler.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

/** Starts lists in which each entry takes a whole slice. */
function startLists(count: number) {
  const clock = new SteppedClock(0);
  const progress = { serialized: 0 };
  const entry = {
    get bytes(): Uint8Array {
      progress.serialized += 1;
      clock.advance(30);
      return new Uint8Array(500_000);
    },
  };
  const page = { revision: 1, entries: Array.from({ length: 20 }, () => entry) };
  const done = Promise.all(
    Array.from({ length: count }, async () => serializeEntries(page, clock)),
  );
  return { progress, done };
}

async function passIterations(count: number): Promise<void> {
  for (let passed = 0; passed < count; passed++) await nextTurn();
}

it.each([1, 10])('%d lists of large entries share one slice in each iteration', async (count) => {
  const { progress, done } = startLists(count);
  expect(progress.serialized).toBe(count);
  await passIterations(12);
  expect(progress.serialized - count).toBeGreaterThanOrEqual(10);
  expect(progress.serialized - count).toBeLessThanOrEqual(12);
  await done;
  expect(progress.serialized).toBe(20 * count);
});

it('a list gets a slice in every fourth iteration while events are queued', async () => {
  const { progress, done } = startLists(1);
  await scheduler.runUrgently(() => passIterations(14));
  expect(progress.serialized).toBe(1 + 3);
  await done;
});
