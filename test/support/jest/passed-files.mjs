// A Jest reporter that records the files that have passed, so that `.ci/run --resume` can skip them.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

const recordPath = process.env.TEST_PASSED_FILES;
// A test that starts Jest itself must not share the record.
delete process.env.TEST_PASSED_FILES;

/** A stage can run one file several times, with other arguments or another Node.js. */
const command = JSON.stringify([process.version, ...process.argv.slice(2)]);
const lineOf = (path) => `${command} ${path}`;

const hasRecord = recordPath !== undefined && existsSync(recordPath);
const recorded = hasRecord ? readFileSync(recordPath, 'utf8').split('\n') : [];

export const isResumed = recorded.some((line) => line.startsWith(command));

export const hasPassed = (path) => recorded.includes(lineOf(path));

export default class PassedFiles {
  onTestFileResult({ path }, { numFailingTests, numPendingTests, testExecError }) {
    // A test that was skipped for lack of a program may be able to run the next time.
    if (recordPath !== undefined && numFailingTests + numPendingTests === 0 && !testExecError)
      appendFileSync(recordPath, `${lineOf(path)}\n`);
  }
}
