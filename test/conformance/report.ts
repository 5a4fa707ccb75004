import { runTests } from './suite.ts';
import { findFailures } from './test-list.ts';

/** The tests mostly wait, but each process needs a few seconds of CPU time to start. */
const processCount = 12;

/** Runs the tests, prints those that have not passed, and sets the exit code. */
export async function runAndReport(names, { kubeconfigPath, dir }) {
  const results = await runTests(names, { kubeconfigPath, dir, processCount });
  const failures = findFailures(names, results);
  for (const failure of failures) console.log(failure);
  console.log(`${names.length - failures.length} of ${names.length} tests passed.`);
  process.exitCode = failures.length === 0 ? 0 : 1;
}
