import { fork } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {Map<number, number>} Hits How often each mutant's switch was reached.
 * @typedef {{ file: string, index: number, name: string, costMs: number, hits: Hits }} Test
 *
 * @typedef {object} Request
 * @property {string} file
 * @property {Map<number, number>} [limitsMs] The tests to run, by index.
 * @property {number} [firstIndex] Without `limitsMs`, a range of tests runs. The default is all.
 * @property {number} [lastIndex]
 * @property {number} [maxTestMs] The limit of each test in the range.
 * @property {number} [limitFactor] Multiplies all time limits.
 * @property {number[]} [ids] The mutants to switch on.
 * @property {number} [maxHits]
 *
 * @typedef {object} Report
 * @property {'passed' | 'failed' | 'timeout'} outcome
 * @property {number} [started] The index of the last test that started.
 * @property {string} [error]
 * @property {Test[]} [tests] The tests that passed, if no mutant was switched on.
 * @property {number[]} [reachedIds] The mutants that were switched on and reached.
 * @property {number} [delayMs] For how long other programs kept the tests from running.
 */

/**
 * @param {Test[]} tests Tests of one file.
 * @returns {Request}
 */
export const requestFor = (tests) => ({
  file: tests[0].file,
  limitsMs: new Map(tests.map(({ index, costMs }) => [index, 1500 + 4 * costMs])),
});

/** Each run leaks a copy of its test file's module. */
const maxRssBytes = 1.5 * 2 ** 30;

/** Runs worker.mjs, and starts it again after it has ended. */
export class TestProcess {
  /** Stryker calls a mutant static if it runs while a module loads. It needs a new process. */
  staticIds = new Set();
  #sandbox;
  #child;

  /** @param {import('./sandbox.mjs').Sandbox} sandbox */
  constructor(sandbox) {
    this.#sandbox = sandbox;
    process.prependListener('exit', () => this.stop());
  }

  /**
   * @param {Request} request
   * @returns {Promise<Report>}
   */
  async run(request) {
    if (!this.#child?.connected) this.#child = this.#start();
    const child = this.#child;
    const progress = {};
    const report = await new Promise((resolve) => {
      child.on('message', (message) => {
        if (message.report) resolve(message.report);
        else Object.assign(progress, message);
      });
      child.on('close', (_code, signal) => {
        resolve({ outcome: signal === 'SIGKILL' ? 'timeout' : 'failed' });
      });
      // The message is lost only if the process has ended, which the listener above reports.
      child.send(request, () => {});
    });
    child.removeAllListeners('message').removeAllListeners('close');
    for (const id of report.staticIds ?? []) this.staticIds.add(id);
    // A failure without a mutant can be due to what an earlier mutant left behind.
    const isSuspect = report.outcome !== 'passed' && request.ids === undefined;
    if (isSuspect || report.rssBytes > maxRssBytes) this.stop();
    return { ...progress, ...report };
  }

  stop() {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }

  #start() {
    const { path, switchCount } = this.#sandbox;
    return fork(join(path, 'test/mutation/worker.mjs'), [String(switchCount)], {
      cwd: path,
      env: { ...process.env, NODE_ENV: 'test', TMPDIR: mkdtempSync(join(path, 'tmp-')) },
      // jest.config.js explains these flags.
      execArgv: ['--no-turbo-inlining', '--min-semi-space-size=16'],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
  }
}
