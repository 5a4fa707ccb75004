// The flag --report of `try` and `test-controller`.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { fileFlag } from '../../cluster/flags/parser/flag-builders.js';
import { nonEmpty } from '../../cluster/flags/parser/value-parsers.js';

export const reportFlag = {
  ...fileFlag(
    'Also write the result, with the requests and their changes, as one HTML file without Secret values.',
  ),
  parse: (path: string): string => {
    // In `try --report app.yaml`, the manifest is taken for the flag's value.
    if (holdsOtherContents(nonEmpty(path)))
      throw new Error('the report would replace this file; name a new file, such as report.html');
    return path;
  },
};

function holdsOtherContents(path: string): boolean {
  if (/\.html?$/i.test(path) || !existsSync(path)) return false;
  const stats = statSync(path);
  if (!stats.isFile()) return false;
  return stats.size > 0 && !readFileSync(path, 'latin1').startsWith('<!doctype html>');
}
