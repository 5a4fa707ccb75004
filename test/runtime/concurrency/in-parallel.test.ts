import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';

it('inParallel closes its items after a failure', async () => {
  const items = (function* () {
    yield* [1, 2, 3, 4];
  })();
  await expect(inParallel(items, () => Promise.reject(new Error('full')), 2)).rejects.toThrow(
    'full',
  );
  expect(items.next().done).toBe(true);
});
