// The flag --report of `try` and `test-controller`.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { fileFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { nonEmpty } from '../../cluster/flags/parser/value-parsers.ts';
import { resolveDestination } from '../../runtime/files/write-output.ts';

export const reportFlag = {
  ...fileFlag(
    'Also write the result, with the requests and their changes, as one HTML file without Secret values. Use - for stdout.',
  ),
  parse: (path: string): string => {
    // In `try --report app.yaml`, the manifest is taken for the flag's value.
    if (existsSync(nonEmpty(path)) && holdsOtherContents(path))
      throw new Error('the report would replace this file; name a new file, such as report.html');
    return path;
  },
};

/** If the report takes stdout, the usual output goes to stderr. */
export const takesStdout = (reportPath: string | undefined): boolean =>
  reportPath !== undefined &&
  (reportPath === '-' || existsSync(reportPath)) &&
  resolveDestination(reportPath).type === 'stdout';

function holdsOtherContents(path: string): boolean {
  if (resolveDestination(path).type !== 'file' || /\.html?$/i.test(path)) return false;
  return statSync(path).size > 0 && !readFileSync(path, 'latin1').startsWith('<!doctype html>');
}
