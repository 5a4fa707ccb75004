// Tests how the work queue retries and reports items that keep failing.
import { WorkQueue } from '../../../runtime/concurrency/work-queue.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

it('reports a persistently failing item once, with its key', async () => {
  const clock = new SteppedClock(0);
  const reported: unknown[] = [];
  const report = (error, about) => reported.push([about, String(error)]);
  const { signal } = new AbortController();
  let tries = 0;
  const work = (): Promise<void> => {
    tries++;
    return Promise.reject(new Error('not yet'));
  };
  new WorkQueue(work, { clock, signal, report }).add('secrets/team/kept', undefined);
  while (tries < 8) {
    await new Promise(setImmediate);
    clock.advance(30_000);
  }
  expect(reported).toEqual([['secrets/team/kept', 'Error: not yet']]);
});

it('schedules one retry no matter how often a failing item is added', async () => {
  const clock = new SteppedClock(0);
  const { signal } = new AbortController();
  let tries = 0;
  const work = (): Promise<void> => {
    tries++;
    return Promise.reject(new Error('not yet'));
  };
  const queue = new WorkQueue(work, { clock, signal, report: () => undefined });
  for (let changes = 1; changes <= 20; changes++) {
    queue.add('kept', undefined);
    while (tries < changes || !queue.isIdle) await new Promise(setImmediate);
  }
  clock.advance(60_000);
  for (let iterations = 0; iterations < 50; iterations++) await new Promise(setImmediate);
  expect(tries).toBe(21);
});

it('processes a key without an item again if it is added while in progress', async () => {
  const { signal } = new AbortController();
  let runs = 0;
  const work = async () => {
    if (++runs === 1) queue.add('all', undefined);
  };
  const queue = new WorkQueue(work, {
    clock: new SteppedClock(0),
    signal,
    report: () => undefined,
  });
  queue.add('all', undefined);
  while (!queue.isIdle) await new Promise(setImmediate);
  expect(runs).toBe(2);
});
