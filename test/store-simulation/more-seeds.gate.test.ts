// The second half of the fixed seeds. See simulation.gate.test.ts.
import { firstSeeds, runFixedSeeds } from './fixed-seeds.ts';
import { longRun, runSimulation } from './run.ts';

describe('a cluster under faults', () => {
  it.each(firstSeeds(101, 4))('satisfies every invariant for seeds starting at %d', runFixedSeeds);

  it.each([1004, 1113, 54729449, 57681336, 1012393821, 1494598767])(
    'satisfies every invariant in a long run with the seed %d, which once failed',
    async (seed) => {
      const { failure } = await runSimulation(seed, longRun);
      expect(failure?.message).toBe(undefined);
    },
  );
});
