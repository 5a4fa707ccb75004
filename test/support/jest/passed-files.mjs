// A Jest reporter that records the files that have passed, so that `.ci/run --resume` can skip them.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

const recordPath = process.env.TEST_PASSED_FILES;
// A test that starts Jest itself must not share the record.
delete process.env.TEST_PASSED_FILES;

/** A stage can run one file several times, with other arguments or another Node.js. */
const lineOf = (path) => JSON.stringify([process.version, process.argv.slice(2), path]);

export const isResumed = recordPath !== undefined && existsSync(recordPath);

const recorded = new Set(isResumed ? readFileSync(recordPath, 'utf8').split('\n') : []);

export const hasPassed = (path) => recorded.has(lineOf(path));

export default class PassedFiles {
  onTestFileResult({ path }, { numFailingTests, testExecError }) {
    if (recordPath !== undefined && numFailingTests === 0 && !testExecError)
      appendFileSync(recordPath, `${lineOf(path)}\n`);
  }
}
