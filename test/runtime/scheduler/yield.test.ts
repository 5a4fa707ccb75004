import { readFile } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import { yieldToEventLoop, yieldIfOverBudget } from '../../../runtime/scheduler/yield.js';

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
  it('yields when their total size reaches that of a large object', async () => {
    await turn();
    const begun: number[] = [];
    const all = Array.from({ length: 10 }, async (_, index) => {
      await yieldIfOverBudget(20 * 1024);
      begun.push(index);
    });
    const perTurn: number[] = [];
    for (let before = 0; before < 10; before = begun.length) {
      await turn();
      if (begun.length > before) perTurn.push(begun.length - before);
    }
    await Promise.all(all);
    expect(perTurn).toEqual([3, 3, 3, 1]);
    expect(begun).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });
});
