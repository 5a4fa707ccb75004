import { TestProcess } from './test-process.mjs';

/**
 * @typedef {import('./test-process.mjs').Test} Test
 * @typedef {{ status: 'killed' | 'timeout' | 'survived' | 'uncovered', test?: string }} Verdict
 */

/** A mutant that is reached this many times as often as the original code is in an endless loop. */
const hitLimitFactor = 100;
const minHitLimit = 100_000;
const maxRecentKillers = 3;

/** @param {Test} test */
const limitMsOf = ({ costMs }) => 1500 + 4 * costMs;

/** @param {Test} test */
const costClassOf = ({ costMs }) => Math.floor(Math.log10(Math.max(costMs / 3, 1)));

/** @param {Test[]} tests Tests of one file. */
const requestFor = (tests, mutant) => ({
  file: tests[0].file,
  limitsMs: new Map(tests.map((test) => [test.index, limitMsOf(test)])),
  mutant,
});

/** Runs the tests that reach a mutant until one fails. */
export class MutantTester {
  /** @type {Test[]} */
  #tests = [];
  /** The tests that have killed a mutant, the latest first. They often kill its neighbors too. */
  #killers = [];
  /** Stryker calls a mutant static if it runs while a module loads. It needs a new process. */
  #staticIds = new Set();
  #shared;
  #isolated;

  /**
   * @param {string} sandbox
   * @param {number} switchCount
   */
  constructor(sandbox, switchCount) {
    this.#shared = new TestProcess(sandbox, switchCount);
    this.#isolated = new TestProcess(sandbox, switchCount);
  }

  /**
   * Runs a file without a mutant, to learn what each test reaches and costs.
   *
   * @param {string} file
   * @param {number} maxTestMs Slower tests are not used.
   * @returns {Promise<Test[]>} The tests that will be used.
   */
  async addFile(file, maxTestMs) {
    const { outcome, error, tests, loadHits, hookHits } = await this.#shared.run({ file });
    if (outcome !== 'passed')
      throw new Error(`${file} fails without a mutant:\n${error ?? outcome}`);
    for (const id of loadHits.keys()) this.#staticIds.add(id);
    const used = tests
      .filter(({ costMs }) => costMs <= maxTestMs)
      .map((test) => ({ ...test, hits: new Map([...hookHits, ...test.hits]) }));
    this.#tests.push(...used);
    return used;
  }

  /**
   * @param {number} id
   * @returns {Promise<Verdict>}
   */
  async test(id) {
    const covering = this.#tests.filter(({ hits }) => hits.has(id));
    const hitCount = covering.reduce((sum, { hits }) => sum + hits.get(id), 0);
    const mutant = { id, maxHits: minHitLimit + hitLimitFactor * hitCount };
    if (!this.#staticIds.has(id)) {
      if (covering.length === 0) return { status: 'uncovered' };
      return this.#findKiller(this.#shared, covering, mutant);
    }
    const verdict = await this.#findKiller(this.#isolated, this.#tests, mutant);
    this.#isolated.stop();
    return verdict;
  }

  stop() {
    this.#shared.stop();
  }

  async #findKiller(testProcess, tests, mutant) {
    const batches = this.#planBatches(tests);
    for (const batch of batches) {
      const { outcome, started } = await testProcess.run(requestFor(batch, mutant));
      if (outcome === 'passed') continue;
      const test = batch.find(({ index }) => index === started) ?? batch[0];
      // The cause may be chance or what an earlier mutant left behind. A failure counts only if
      // the test then passes without the mutant, and fails with it again.
      if (await this.#passesAlone(test)) {
        const repeated = await testProcess.run(requestFor([test], mutant));
        if (repeated.outcome !== 'passed') {
          this.#killers = [...new Set([test, ...this.#killers])];
          const status = repeated.outcome === 'failed' ? 'killed' : 'timeout';
          return { status, test: `${test.file}: ${test.name}` };
        }
      }
      const remaining = batch.filter(({ index }) => index > test.index);
      if (remaining.length > 0) batches.push(remaining);
    }
    return { status: 'survived' };
  }

  async #passesAlone(test) {
    const passes = async () => (await this.#shared.run(requestFor([test]))).outcome === 'passed';
    if (await passes()) return true;
    this.#shared.stop();
    if (await passes()) return true;
    console.error(`Ignoring a test that fails when it runs alone: ${test.file}: ${test.name}`);
    this.#tests = this.#tests.filter((other) => other !== test);
    return false;
  }

  /** Groups tests by file. Cheap ones come first, and recent killers lead their cost class. */
  #planBatches(tests) {
    const recent = this.#killers.filter((test) => tests.includes(test)).slice(0, maxRecentKillers);
    const rankOf = (test) => costClassOf(test) - (recent.includes(test) ? 1.5 : 0);
    const batches = new Map();
    for (const test of tests.toSorted((a, b) => rankOf(a) - rankOf(b))) {
      const key = `${rankOf(test)} ${test.file}`;
      if (!batches.has(key)) batches.set(key, []);
      batches.get(key).push(test);
    }
    return [...batches.values()];
  }
}
