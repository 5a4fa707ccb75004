// Checks Raft's five safety properties (fig. 3) and linearizable reads over seeded random runs
// (simulation.ts). A failure reports its seed; set PROPERTY_SEED=n RUNS=1 to start with that one.

import { Simulation } from './simulation.ts';
import type { Scenario } from './simulation.ts';
import { seed as firstSeed } from '../../../support/seeds.ts';

const runs = Number(process.env['RUNS'] ?? 50);
const seeds = [
  ...Array.from({ length: runs }, (_, i) => firstSeed + i),
  // With these seeds, a learner that did not know of its promotion withheld its vote.
  1078,
  1122,
];

const scenarios: readonly (readonly [string, Scenario])[] = [
  ['three members', { members: 3, joiners: 0, steps: 2500 }],
  ['five members', { members: 5, joiners: 0, steps: 2500 }],
  ['three members and two that join and leave', { members: 3, joiners: 2, steps: 2500 }],
  ['one member and three that join and leave', { members: 1, joiners: 3, steps: 2500 }],
];

function runSeeds(scenario: Scenario): number {
  let committed = 0;
  for (const seed of seeds) {
    try {
      const simulation = new Simulation(seed, scenario);
      simulation.run();
      committed += simulation.recover();
    } catch (cause) {
      throw new Error(`seed ${String(seed)}: ${String(cause)}`, { cause });
    }
  }
  return committed;
}

describe("random runs preserve Raft's safety properties and recover", () => {
  it.each(scenarios)('%s', (_name, scenario) => {
    expect(runSeeds(scenario)).toBeGreaterThan(0);
  });
});
