// The second half of the fixed seeds. See simulation.gate.test.ts.
import { describe, it } from '@jest/globals';
import { firstSeeds, runFixedSeeds } from './fixed-seeds.js';

describe('a cluster under faults', () => {
  it.each(firstSeeds(101, 4))('satisfies every invariant for seeds starting at %d', runFixedSeeds);
});
