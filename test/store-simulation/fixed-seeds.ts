// Short simulation runs with fixed seeds.
import { runSimulation, shortRun } from './run.ts';

export const runsPerTest = 10;

/** Returns the first seed of each test, starting at `first`. */
export function firstSeeds(first: number, tests: number): readonly number[] {
  return Array.from({ length: tests }, (_, i) => first + i * runsPerTest);
}

/** Runs one test's seeds. On failure, the error includes the command that reproduces it. */
export async function runFixedSeeds(first: number): Promise<void> {
  let answered = 0;
  for (let seed = first; seed < first + runsPerTest; seed++) {
    const result = await runSimulation(seed, shortRun);
    if (result.failure) {
      throw new Error(
        `seed ${seed}: ${result.failure.message}\n` +
          `again: node test/store-simulation/soak.ts --short --trace --seed ${seed}`,
      );
    }
    expect({ seed, search: result.searchOutcome }).toEqual({ seed, search: 'linearizable' });
    answered += result.answered;
  }
  // Guard against passing only because the cluster was always down.
  expect(answered).toBeGreaterThan(runsPerTest * 20);
}
