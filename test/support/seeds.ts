// The seeds of generated tests. They are fixed, so that each run has the same result, unless
// PROPERTY_SEED names another. fast-check gets its seed from the test runner.

/** Returns the seed in PROPERTY_SEED, or else `fixed`, which includes each seed that once failed. */
export function selectSeeds(...fixed: number[]): number[] {
  const chosen = process.env['PROPERTY_SEED'];
  return chosen === undefined ? fixed : [Number(chosen)];
}

export const [seed] = selectSeeds(1);
