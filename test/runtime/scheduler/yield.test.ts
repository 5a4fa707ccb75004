import { readFile } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import {
  runIncrementally,
  tryChargeEvent,
  yieldBeforeItem,
  yieldToEventLoop,
  yieldIfOverBudget,
} from '../../../runtime/scheduler/yield.ts';

describe('yielding to a later event-loop iteration', () => {
  it('resumes one waiter per iteration', async () => {
    const order: string[] = [];
    const others = (async () => {
      for (let count = 0; count < 8; count++) {
        await turn();
        order.push('others');
      }
    })();
    const large = ['a', 'b', 'c'].map(async (name) => {
      await yieldToEventLoop();
      order.push(name);
    });
    await Promise.all([...large, others]);
    expect(order.join(' ')).toMatch(/^others.* a( others)+ b( others)+ c( others)*$/);
  });

  it('does not resume in the same iteration when called from an I/O callback', async () => {
    const turnsBefore = await new Promise<number>((resolve) => {
      readFile(import.meta.filename, () => {
        let turns = 0;
        const count = async (): Promise<void> => {
          // The first immediate runs in this iteration, and the second in the next.
          for (; turns < 9; turns++) await turn();
        };
        void count();
        void yieldToEventLoop().then(() => {
          resolve(turns);
        });
      });
    });
    expect(turnsBefore).toBe(2);
  });
});

describe('the per-iteration budget for small objects', () => {
  it('yields when their total size exceeds the budget', async () => {
    await turn();
    const begun: number[] = [];
    const all = Array.from({ length: 10 }, async (_, index) => {
      await yieldIfOverBudget(50 * 1024);
      begun.push(index);
    });
    const perTurn: number[] = [];
    for (let before = 0; before < 10; before = begun.length) {
      await turn();
      if (begun.length > before) perTurn.push(begun.length - before);
    }
    await Promise.all(all);
    // The first iteration runs three as new work, and three that had to wait.
    expect(perTurn).toEqual([6, 3, 1]);
    expect(begun).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });
});

describe('loops over many items', () => {
  async function loop(items: number, bytes = 0, onItem = (): void => undefined) {
    for (let item = 0; item < items; item++) {
      const admitted = yieldBeforeItem(bytes);
      if (admitted) await admitted;
      onItem();
    }
  }

  it('finishes short loops before a long one that started earlier', async () => {
    const done: number[] = [];
    await Promise.all(
      [100_000, 10, 4_000].map((items) => loop(items).then(() => done.push(items))),
    );
    expect(done).toEqual([10, 4_000, 100_000]);
  });

  it('bounds the work per iteration regardless of the number of loops', async () => {
    const perIteration = [0];
    const count = (): void => void perIteration[perIteration.length - 1]!++;
    let isDone = false;
    void Promise.all(Array.from({ length: 20 }, () => loop(100, 2 ** 16, count))).then(
      () => (isDone = true),
    );
    while (!isDone) perIteration.push(await turn(0));
    expect(Math.max(...perIteration)).toBeLessThanOrEqual(2 * 32);
  });

  it('does not wait behind queued large steps', async () => {
    let largeSteps = 0;
    const large = Array.from({ length: 50 }, () => yieldToEventLoop().then(() => largeSteps++));
    await loop(3_000);
    expect(largeSteps).toBeLessThan(5);
    await Promise.all(large);
  });

  it('lets watch events overdraw a spent budget, up to a limit', async () => {
    await turn();
    void yieldBeforeItem(2 ** 21);
    expect([2 ** 21, 0].map(tryChargeEvent)).toEqual([true, false]);
  });
});

it('runIncrementally closes the steps that a signal has aborted', async () => {
  const aborting = new AbortController();
  const steps = (function* () {
    for (;;) yield undefined;
  })();
  const running = runIncrementally(steps, aborting.signal);
  aborting.abort(new Error('the client has left'));
  await expect(running).rejects.toThrow('the client has left');
  expect(steps.next().done).toBe(true);
});
