import { fork } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {Map<number, number>} Hits How often each mutant's switch was reached.
 * @typedef {{ file: string, index: number, name: string, costMs: number, hits: Hits }} Test
 *
 * @typedef {object} Request
 * @property {string} file
 * @property {Map<number, number>} [limitsMs] The tests to run, by index. The default measures all.
 * @property {{ id: number, maxHits: number }} [mutant]
 *
 * @typedef {object} Report
 * @property {'passed' | 'failed' | 'timeout'} outcome
 * @property {number} [started] The index of the last test that started.
 * @property {string} [error]
 * @property {Test[]} [tests]
 * @property {Hits} [loadHits] Hits while modules were loading.
 * @property {Hits} [hookHits] Hits between tests, as in `beforeAll`.
 */

/** Each run leaks a copy of its test file's module. */
const maxRssBytes = 1.5 * 2 ** 30;

/** Runs worker.mjs, and starts it again after it has ended. */
export class TestProcess {
  #sandbox;
  #switchCount;
  #child;

  /**
   * @param {string} sandbox
   * @param {number} switchCount
   */
  constructor(sandbox, switchCount) {
    this.#sandbox = sandbox;
    this.#switchCount = switchCount;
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
    if (report.rssBytes > maxRssBytes) this.stop();
    return { ...progress, ...report };
  }

  stop() {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }

  #start() {
    return fork(join(this.#sandbox, 'test/mutation/worker.mjs'), [String(this.#switchCount)], {
      cwd: this.#sandbox,
      env: { ...process.env, NODE_ENV: 'test', TMPDIR: mkdtempSync(join(this.#sandbox, 'tmp-')) },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
  }
}
