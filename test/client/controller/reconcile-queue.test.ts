import { ReconcileQueue } from '../../../client/controller/reconcile-queue.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

/** Returns the keys in the order of their calls. `work` also gets the queue. */
function start(backlog, work, concurrency = 1) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const keys = [];
  const queue = new ReconcileQueue(
    async (key) => {
      keys.push(key);
      work(key, queue);
    },
    { concurrency, clock: new SteppedClock(), signal: stop.signal },
  );
  for (const key of backlog) queue.addToBacklog(key);
  queue.start();
  return keys;
}

it('a change goes before the backlog, and its key is not processed again for the backlog', async () => {
  const keys = start('abcd', (key, queue) => {
    if (key === 'a') for (const changed of ['new', 'c']) queue.add(changed);
  });
  await until(() => keys.includes('d'));
  expect(keys).toEqual(['a', 'new', 'c', 'b', 'd']);
});

it('a key that changes in each call does not keep the backlog waiting', async () => {
  const keys = start('abc', (key, queue) => key === 'a' && queue.add('a'));
  await until(() => keys.includes('c'));
  expect(keys.indexOf('c')).toBeLessThan(6);
});

it('the event loop runs between calls that do not wait, whatever the concurrency', async () => {
  let iterations = 0;
  const iterationOfCall = [];
  const keys = start(
    'abcd',
    () => {
      iterationOfCall.push(iterations);
      setImmediate(() => iterations++);
      // Each call takes longer than a slice.
      for (const endMs = performance.now() + 11; performance.now() < endMs;);
    },
    8,
  );
  await until(() => keys.length === 4);
  expect(iterationOfCall).toEqual([0, 1, 2, 3]);
});

it('no key is processed before the start', async () => {
  const keys = [];
  const { signal } = new AbortController();
  const queue = new ReconcileQueue(async (key) => keys.push(key), {
    clock: new SteppedClock(),
    signal,
  });
  queue.addToBacklog('listed');
  queue.add('changed');
  await new Promise(setImmediate);
  expect(keys).toEqual([]);
  queue.start();
  await until(() => keys.length === 2);
  expect(keys).toEqual(['changed', 'listed']);
});
