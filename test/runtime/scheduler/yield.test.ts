import { readFile } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import { laterTurn, shareTurn } from '../../../runtime/scheduler/yield.js';

describe('a later turn of the event loop', () => {
  it('is given to one at a time', async () => {
    const order: string[] = [];
    const others = (async () => {
      for (let count = 0; count < 8; count++) {
        await turn();
        order.push('others');
      }
    })();
    const large = ['a', 'b', 'c'].map(async (name) => {
      await laterTurn();
      order.push(name);
    });
    await Promise.all([...large, others]);
    expect(order.join(' ')).toMatch(/^others.* a( others)+ b( others)+ c( others)*$/);
  });

  it('is not the turn in which it is asked for, where sockets and files are read', async () => {
    const turnsBefore = await new Promise<number>((resolve) => {
      readFile(import.meta.filename, () => {
        let turns = 0;
        const count = async (): Promise<void> => {
          // The first immediate comes in this turn, the second one in the next.
          for (; turns < 9; turns++) await turn();
        };
        void count();
        void laterTurn().then(() => {
          resolve(turns);
        });
      });
    });
    expect(turnsBefore).toBe(2);
  });
});

describe('a turn that small objects share', () => {
  it('ends when they are together as much as a large one', async () => {
    await turn();
    const begun: number[] = [];
    const all = Array.from({ length: 10 }, async (_, index) => {
      await shareTurn(20 * 1024);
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
