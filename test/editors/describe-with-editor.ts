// Registers tests that need an editor on PATH. `.ci/run editors` installs it.
import { describe } from '@jest/globals';
import { findBrowser } from '../support/programs/describe-with-browser.js';

export function describeWithEditor(program: string, register: () => void): void {
  if (findBrowser([program]) !== undefined) describe(program, register);
  else describe.skip(`NOT RUN, there is no ${program} in the PATH`, register);
}
