// Writes HTML reports, for FRONTDESK_REPORT_DIR and --report.
import { randomBytes } from 'node:crypto';
import { lstat, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { TestFailure } from '../../apiserver/apimachinery/test-control-types.js';
import { errorMessage } from '../../runtime/text/error-message.js';

/** Returns an absolute path, because a test may change the working directory. */
export function readReportDirectory(env = process.env): string | undefined {
  const directory = env['FRONTDESK_REPORT_DIR'] ?? '';
  return directory === '' ? undefined : resolve(directory);
}

export function writeTestReport(
  directory: string,
  cluster: { readonly failureReport: (failure: TestFailure) => Promise<string> },
  failure: TestFailure,
): Promise<void> {
  const words = failure.title.match(/[A-Za-z0-9]+/g) ?? ['test'];
  // Parallel test files share the directory, and can have tests with the same name.
  const name = `${words.join('-').slice(0, 80)}-${randomBytes(3).toString('hex')}.html`;
  return writeReportFile(join(directory, name), () => cluster.failureReport(failure));
}

/**
 * Prints the path or a warning, and never rejects, so that the result of the run stays visible. It
 * writes to stderr itself, because test frameworks can hide `console` output.
 */
export async function writeReportFile(path: string, render: () => Promise<string>): Promise<void> {
  const partial = `${path}.${process.pid}.tmp`;
  try {
    const html = await render();
    await mkdir(dirname(path), { recursive: true });
    const existing = await lstat(path).catch(() => undefined);
    if (existing === undefined || existing.isFile()) {
      await writeFile(partial, html);
      await rename(partial, path);
    } else {
      // A rename would replace the link, pipe or device itself, such as /dev/stdout.
      await writeFile(path, html);
    }
    process.stderr.write(`frontdesk: wrote the report ${path}\n`);
  } catch (error) {
    // The removal fails for the same reason if the directory is unusable.
    await rm(partial, { force: true }).catch(() => undefined);
    process.stderr.write(
      `frontdesk: warning: cannot write the report ${path}: ${errorMessage(error)}\n`,
    );
  }
}
