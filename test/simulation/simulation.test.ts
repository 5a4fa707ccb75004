// Short whole-cluster simulations with fixed seeds; more-seeds.long.test.ts has more. run.ts
// defines a run and checkers/ the invariants. A failure prints the command that reproduces it, and
// docs/verification.md explains how to interpret it.
import { describe, expect, it } from '@jest/globals';
import { itSlow } from '../support/slow.js';
import { firstSeeds, runFixedSeeds } from './fixed-seeds.js';
import { runSimulation, shortRun } from './run.js';

describe('a cluster under faults', () => {
  itSlow.each(firstSeeds(1, 4))(
    'satisfies every invariant for seeds starting at %d',
    runFixedSeeds,
    60_000,
  );

  it('produces the same trace for the same seed and a different one for another seed', async () => {
    const hashes = new Set<number>();
    for (const seed of [11, 12]) {
      const first = await runSimulation(seed, shortRun);
      const second = await runSimulation(seed, shortRun);
      expect({ hash: second.traceHash, events: second.events }).toEqual({
        hash: first.traceHash,
        events: first.events,
      });
      hashes.add(first.traceHash);
    }
    expect(hashes.size).toBe(2);
  });
});
