import { confirmFailure } from './confirm-failure.mjs';
import { requestFor, TestProcess } from './test-process.mjs';

/**
 * @typedef {import('./instrument.mjs').Mutant} Mutant
 * @typedef {import('./test-process.mjs').Test} Test
 * @typedef {{ status: 'killed' | 'timeout' | 'survived' | 'uncovered', test?: string }} Verdict
 */

/** A mutant that is reached this many times as often as the original code is in an endless loop. */
const hitLimitFactor = 100;
const minHitLimit = 100_000;
/** A mutant runs alone with this many files, and with tests of this total cost from each. */
const maxNearestFiles = 3;
const maxCostPerFileMs = 700;

/** @param {Test[]} tests */
function takeCheapest(tests) {
  let totalMs = 0;
  return tests
    .toSorted((a, b) => a.costMs - b.costMs)
    .filter(({ costMs }) => (totalMs += costMs) <= maxCostPerFileMs);
}

/** The first pass: it runs one mutant at a time with a few tests, which detect most mutants. */
export class MutantTester {
  /** @type {Test[][]} The tests of each file. */
  #files = [];
  #shared;
  #isolated;

  /** @param {import('./sandbox.mjs').Sandbox} sandbox */
  constructor(sandbox) {
    this.#shared = new TestProcess(sandbox);
    this.#isolated = new TestProcess(sandbox);
  }

  /**
   * Runs a file without a mutant, to learn what each test reaches and costs.
   *
   * @param {string} file
   * @param {number} maxTestMs
   * @returns {Promise<Test[]>} The tests that passed.
   */
  async addFile(file, maxTestMs) {
    const { outcome, error, tests = [] } = await this.#shared.run({ file, maxTestMs });
    if (outcome !== 'passed') console.error(`${file} fails without a mutant:\n${error ?? outcome}`);
    this.#files.push(tests);
    return tests;
  }

  /**
   * @param {Mutant} mutant
   * @param {number[]} neighborIds The IDs of all mutants in its source file.
   * @returns {Promise<Verdict>}
   */
  async test({ id, file }, neighborIds) {
    const isStatic = this.#shared.staticIds.has(id);
    const testProcess = isStatic ? this.#isolated : this.#shared;
    const batches = this.#planBatches(file, neighborIds, isStatic ? neighborIds : [id]);
    try {
      for (const tests of batches) {
        const hitCount = tests.reduce((sum, { hits }) => sum + (hits.get(id) ?? 0), 0);
        const mutants = { ids: [id], maxHits: minHitLimit + hitLimitFactor * hitCount };
        const { outcome, started } = await testProcess.run({ ...requestFor(tests), ...mutants });
        if (outcome === 'passed') continue;
        const failed = tests.find(({ index }) => index === started) ?? tests[0];
        const verdict = await confirmFailure(
          [failed],
          (request) => this.#shared.run(request),
          (request) => testProcess.run({ ...request, ...mutants }),
        );
        if (verdict) return verdict;
      }
      return { status: isStatic || batches.length > 0 ? 'survived' : 'uncovered' };
    } finally {
      this.#isolated.stop();
    }
  }

  stop() {
    this.#shared.stop();
  }

  /** The nearest test file mirrors the source's path. The next ones run most of its blocks. */
  #planBatches(source, neighborIds, targetIds) {
    const mirror = `test/${source.replace(/ts$/, 'test.ts')}`;
    const countBlocks = (tests) =>
      neighborIds.filter((id) => tests.some(({ hits }) => hits.has(id))).length;
    return this.#files
      .map((tests) => tests.filter(({ hits }) => targetIds.some((id) => hits.has(id))))
      .filter((tests) => tests.some(({ costMs }) => costMs <= maxCostPerFileMs))
      .map((tests) => ({ tests, rank: tests[0].file === mirror ? Infinity : countBlocks(tests) }))
      .sort((a, b) => b.rank - a.rank)
      .slice(0, maxNearestFiles)
      .map(({ tests }) => takeCheapest(tests));
  }
}
