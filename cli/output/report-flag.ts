// The flag --report of `try` and `test-controller`.
import { fileFlag } from '../../cluster/flags/parser/flag-builders.js';

export const reportFlag = fileFlag(
  'Also write the result, with the requests and their changes, as one HTML file without Secret values.',
);
