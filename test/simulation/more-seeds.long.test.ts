// The fixed seeds that would make the unit tests too slow. See simulation.test.ts.
import { describe, it } from '@jest/globals';
import { firstSeeds, runFixedSeeds } from './fixed-seeds.js';

describe('a cluster under faults', () => {
  it.each([...firstSeeds(11, 3), ...firstSeeds(101, 4)])(
    'satisfies every invariant for seeds starting at %d',
    runFixedSeeds,
    60_000,
  );
});
