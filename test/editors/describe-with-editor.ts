// Registers tests that need an editor on PATH. `.ci/run editors` installs it.
import { findBrowser } from '../support/programs/describe-with-browser.ts';
import { describeNeeding } from '../support/needing.ts';

export function describeWithEditor(program: string, register: () => void): void {
  describeNeeding(program, findBrowser([program]) !== undefined)(program, register);
}
