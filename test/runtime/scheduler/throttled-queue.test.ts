// Tests the queue that pauses after each expensive task.
import { expect, it } from '@jest/globals';
import { ThrottledQueue } from '../../../runtime/scheduler/throttled-queue.js';
import { SteppedClock } from '../../support/stepped-clock.js';

it('does not run all tasks of one owner before the single task of another', async () => {
  const clock = new SteppedClock(0);
  const queue = new ThrottledQueue(clock);
  const done: string[] = [];
  const work = (owner: string, name: string) =>
    queue.run(owner, () => {
      done.push(name);
      clock.advance(10);
    });
  const all = ['a1', 'a2', 'a3'].map((name) => work('a', name));
  all.push(work('b', 'b1'));
  const whole = Promise.all(all);
  for (let turns = 0; turns < 100 && done.length < all.length; turns++) {
    await new Promise(setImmediate);
    clock.advance(40);
  }
  await whole;
  expect(done).toEqual(['a1', 'a2', 'b1', 'a3']);
});
