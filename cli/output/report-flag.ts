// The flag --report of `try` and `test-controller`.
import { nonEmpty } from '../../cluster/flags/parser/value-parsers.js';

export const reportFlag = {
  value: 'FILE',
  default: undefined,
  help: 'Also write the result, with the requests and their changes, as one HTML file without Secret values.',
  parse: nonEmpty,
};
