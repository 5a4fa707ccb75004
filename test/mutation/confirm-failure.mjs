// Tells a failure that a mutant causes from one that is due to chance, to a busy machine, or to what
// an earlier mutant left behind. In doubt, the mutant is not detected.
import { requestFor } from './test-process.mjs';

/**
 * @typedef {import('./test-process.mjs').Request} Request
 * @typedef {(request: Request) => Promise<import('./test-process.mjs').Report>} Run
 */

const maxRounds = 4;
/** A test hangs only if it also exceeds this multiple of the usual limits. */
const limitFactor = 3;
const toleratedDelayMs = 50;

/**
 * Runs tests without and with the mutant in turn. They must pass and fail each time. A round is
 * repeated if other programs delayed its failing run for longer than any passing run, because the
 * test may depend on real time.
 *
 * @param {import('./test-process.mjs').Test[]} tests The test that failed, after those it needs.
 * @param {Run} runOriginal
 * @param {Run} runMutant
 * @returns {Promise<import('./mutant-tester.mjs').Verdict | undefined>} The verdict, if confirmed.
 */
export async function confirmFailure(tests, runOriginal, runMutant) {
  const { file, name } = tests.at(-1);
  const test = `${file}: ${name}`;
  let harmlessDelayMs = 0;
  for (let round = 0; round < maxRounds; round++) {
    const original = await runOriginal({ ...requestFor(tests), limitFactor });
    if (original.outcome !== 'passed' || original.tests.length === 0) return undefined;
    harmlessDelayMs = Math.max(harmlessDelayMs, original.delayMs);

    // The limits come from the run just before, which had the same load.
    const mutated = await runMutant({ ...requestFor(original.tests), limitFactor });
    if (mutated.outcome === 'passed') return undefined;
    if (mutated.outcome === 'timeout') return { status: 'timeout', test };
    if (mutated.delayMs <= harmlessDelayMs + toleratedDelayMs) break;
  }
  return { status: 'killed', test };
}
