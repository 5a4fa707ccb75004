// Registers tests that need a locally installed Chromium. Without one, they are skipped with the
// reason in their title.
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describeNeeding } from '../needing.ts';

const chromiumNames = ['chromium', 'chromium-browser', 'google-chrome'];

/** Returns the path of a browser in the PATH, or undefined if there is none. */
export function findBrowser(names = chromiumNames): string | undefined {
  const dirs = (process.env['PATH'] ?? '').split(delimiter).filter((dir) => dir !== '');
  return dirs
    .flatMap((dir) => names.map((name) => join(dir, name)))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

/** Like `describe`, but passes the browser path to `register`. */
export function describeWithBrowser(name: string, register: (path: string) => void): void {
  const path = findBrowser();
  describeNeeding('chromium', path !== undefined)(name, () => {
    register(path ?? '');
  });
}
