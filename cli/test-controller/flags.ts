// The flags of `frontdesk test-controller`. They have their own file so that help does not load the
// server.
import { sweepFlags } from '../../checkers/test-controller/flags.js';
import { oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { reportFlag } from '../output/report-flag.js';

export const testControllerFlags = {
  ...sweepFlags,
  output: {
    shorthand: 'o',
    value: 'FORMAT',
    default: 'text',
    help: 'Output format: text, json or junit. Progress goes to stderr.',
    parse: oneOf('text', 'json', 'junit'),
  },
  report: reportFlag,
};
