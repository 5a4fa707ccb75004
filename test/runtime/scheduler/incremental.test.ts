import { sortIncrementally } from '../../../runtime/scheduler/incremental.ts';

describe('incremental sort', () => {
  it.each([0, 1, 2_000, 2_001, 7_000, 30_000])(
    'sorts %i items with a bounded number of comparisons per step',
    (length) => {
      const items = Array.from({ length }, (_, at) => ({ by: (at * 7_919) % 30_011 }));
      let compared = 0;
      let maxComparisons = 0;
      const steps = sortIncrementally(items, (a, b) => {
        maxComparisons = Math.max(maxComparisons, ++compared);
        return a.by - b.by;
      });
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) compared = 0;
      expect(step.value).toEqual(items.toSorted((a, b) => a.by - b.by));
      expect(maxComparisons).toBeLessThan(30_000);
    },
  );
});
