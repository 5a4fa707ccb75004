// Writes HTML reports, for FRONTDESK_REPORT_DIR and --report.
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { TestFailure } from '../../apiserver/apimachinery/test-control-types.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';

/** Returns an absolute path, because a test may change the working directory. */
export function readReportDirectory(env = process.env): string | undefined {
  const directory = env['FRONTDESK_REPORT_DIR'] ?? '';
  return directory === '' ? undefined : resolve(directory);
}

/** Never rejects, so that the test's own failure stays visible. */
export async function writeTestReport(
  directory: string,
  cluster: { readonly failureReport: (failure: TestFailure) => Promise<string> },
  failure: TestFailure,
): Promise<void> {
  const words = failure.title.match(/[A-Za-z0-9]+/g) ?? ['test'];
  // Parallel test files share the directory, and can have tests with the same name.
  const name = `${words.join('-').slice(0, 80)}-${randomBytes(3).toString('hex')}.html`;
  const path = join(directory, name);
  try {
    await writeReportFile(path, await cluster.failureReport(failure));
  } catch (error) {
    process.stderr.write(`frontdesk: warning: cannot write the report: ${errorMessage(error)}\n`);
  }
}

/** Prints the path to stderr itself, because test frameworks can hide `console` output. */
export async function writeReportFile(path: string, html: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  // A report is meant to be shared, so it has no values of Secrets.
  await writeOutput(path, html, { holdsSecrets: false });
  if (path !== '-') process.stderr.write(`frontdesk: wrote the report ${path}\n`);
}
