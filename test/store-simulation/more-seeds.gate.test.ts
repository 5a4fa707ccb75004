// The second half of the fixed seeds. See simulation.gate.test.ts.
import { firstSeeds, runFixedSeeds } from './fixed-seeds.ts';

describe('a cluster under faults', () => {
  it.each(firstSeeds(101, 4))('satisfies every invariant for seeds starting at %d', runFixedSeeds);
});
