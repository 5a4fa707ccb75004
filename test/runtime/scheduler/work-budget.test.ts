import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { WorkBudget } from '../../../runtime/scheduler/work-budget.js';

it('finishes short tasks before a long task that started earlier', async () => {
  const slices = new WorkBudget();
  const done: string[] = [];
  const work = async (name: string, steps: number): Promise<void> => {
    for (let step = 0; step < steps; step++) while (!slices.take()) await slices.next();
    done.push(name);
  };
  const much = work('much', 100_000);
  await turn();
  await Promise.all([much, work('little', 10), work('some', 2_000)]);
  expect(done).toEqual(['little', 'some', 'much']);
});

it('bounds the work per event-loop iteration regardless of the number of tasks', async () => {
  const slices = new WorkBudget();
  let inTurn = 0;
  let most = 0;
  let left = 20;
  const work = async (): Promise<void> => {
    for (let step = 0; step < 300; step++) {
      await slices.step(10_000);
      inTurn += 10_000;
    }
    left -= 1;
  };
  const all = Promise.all(Array.from({ length: left }, work));
  while (left > 0) {
    await turn();
    most = Math.max(most, inTurn);
    inTurn = 0;
  }
  await all;
  expect(most).toBeLessThan(2.5 * 2 ** 20);
});
