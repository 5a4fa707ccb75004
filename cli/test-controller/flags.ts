// The flags of `frontdesk test-controller`: those of its options, and those that select the output.
import { flagsOf } from '../../checkers/option-table.js';
import { optionTable } from '../../checkers/test-controller/input/options.js';
import { oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { reportFlag } from '../output/report-flag.js';

export const testControllerFlags = {
  ...flagsOf(optionTable),
  output: {
    shorthand: 'o',
    value: 'FORMAT',
    default: 'text',
    help: 'Output format: text, json or junit. Progress goes to stderr.',
    parse: oneOf('text', 'json', 'junit'),
  },
  report: reportFlag,
};
