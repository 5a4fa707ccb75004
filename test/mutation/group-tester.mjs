import { confirmFailure } from './confirm-failure.mjs';
import { requestFor, TestProcess } from './test-process.mjs';

/**
 * @typedef {import('./mutant-tester.mjs').Verdict} Verdict
 * @typedef {import('./test-process.mjs').Test} Test
 */

/**
 * Returns the ID that makes a test fail, provided that a single one does.
 *
 * @param {number[]} ids
 * @param {(ids: number[]) => Promise<boolean>} failsWith
 */
async function bisect(ids, failsWith) {
  if (ids.length === 1) return ids[0];
  const half = ids.slice(0, Math.floor(ids.length / 2));
  return bisect((await failsWith(half)) ? half : ids.slice(half.length), failsWith);
}

/**
 * The second pass: it runs each test once with all remaining mutants switched on, so that many
 * survivors cost no more than one. A mutant is detected only if it also fails the test alone.
 */
export class GroupTester {
  #ids;
  #maxTestMs;
  /** This process loads its modules with all remaining mutants. */
  #group;
  /** This process loads its modules without a mutant. */
  #shared;
  #isolated;

  /**
   * @param {import('./sandbox.mjs').Sandbox} sandbox
   * @param {number[]} ids
   * @param {number} maxTestMs
   */
  constructor(sandbox, ids, maxTestMs) {
    this.#ids = ids;
    this.#maxTestMs = maxTestMs;
    this.#group = new TestProcess(sandbox);
    this.#shared = new TestProcess(sandbox);
    this.#isolated = new TestProcess(sandbox);
  }

  /**
   * @param {string} file
   * @returns {AsyncGenerator<[number, Verdict]>} The mutants that the file reaches or detects.
   */
  async *test(file) {
    let firstIndex = 0;
    while (this.#ids.length > 0) {
      const request = { file, firstIndex, maxTestMs: this.#maxTestMs, ids: this.#ids };
      const { outcome, started, reachedIds = [] } = await this.#group.run(request);
      for (const id of reachedIds) yield [id, { status: 'survived' }];
      if (outcome === 'passed') return;

      const index = started ?? firstIndex;
      const tests = await this.#measure(file, index);
      const detected = tests.length > 0 ? await this.#findCause(tests) : undefined;
      if (detected) {
        this.#ids = this.#ids.filter((id) => id !== detected[0]);
        yield detected;
      } else {
        const reason = tests.length > 0 ? 'no single mutant explains' : 'occurs without a mutant';
        console.error(`Ignoring a failure that ${reason}: ${file}, test ${index + 1}`);
        if (started === undefined) return;
      }
      // The same test may detect another mutant.
      firstIndex = detected ? index : index + 1;
    }
  }

  stop() {
    this.#group.stop();
    this.#shared.stop();
  }

  /**
   * Runs a test without a mutant: alone, or else after the tests before it.
   *
   * @returns {Promise<Test[]>} The tests of the run that passed, if one did.
   */
  async #measure(file, lastIndex) {
    for (const firstIndex of new Set([lastIndex, 0])) {
      const request = { file, firstIndex, lastIndex, maxTestMs: this.#maxTestMs };
      const { outcome, tests } = await this.#shared.run(request);
      if (outcome === 'passed') return tests;
      if (outcome === 'timeout') break;
    }
    return [];
  }

  /** @param {Test[]} tests */
  async #findCause(tests) {
    const isReached = (id) => tests.some(({ hits }) => hits.has(id));
    const dynamicIds = this.#ids.filter((id) => isReached(id) && !this.#shared.staticIds.has(id));
    const detected = await this.#search(tests, dynamicIds, this.#shared);
    if (detected) return detected;

    const { outcome } = await this.#group.run({ ...requestFor(tests), ids: this.#ids });
    if (outcome === 'passed') return undefined;
    // The cause is in the state of the process: a static mutant, or a result that a module caches.
    this.#group.stop();
    const staticIds = this.#ids.filter((id) => this.#shared.staticIds.has(id));
    const otherIds = this.#ids.filter((id) => !staticIds.includes(id));
    return (
      (await this.#search(tests, staticIds, this.#isolated)) ??
      (await this.#search(tests, otherIds, this.#isolated))
    );
  }

  /** @returns {Promise<[number, Verdict] | undefined>} */
  async #search(tests, suspectIds, testProcess) {
    const failsWith = async (ids) => {
      const { outcome } = await testProcess.run({ ...requestFor(tests), ids });
      this.#isolated.stop();
      return outcome !== 'passed';
    };
    if (suspectIds.length === 0 || !(await failsWith(suspectIds))) return undefined;
    const id = await bisect(suspectIds, failsWith);
    const verdict = await confirmFailure(
      tests,
      (request) => this.#shared.run(request),
      (request) => testProcess.run({ ...request, ids: [id] }),
    );
    this.#isolated.stop();
    return verdict && [id, verdict];
  }
}
