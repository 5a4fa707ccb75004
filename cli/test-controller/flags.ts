// The flags of `frontdesk test-controller`: those of its options, and those that select the output.
import { flagsOf } from '../../checkers/option-table.ts';
import { optionTable } from '../../checkers/test-controller/input/options.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { reportFlag } from '../output/report-flag.ts';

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
