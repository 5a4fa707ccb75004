// The flags of `frontdesk try`. They have their own file so that help does not load the server.
import { flagsOf } from '../../checkers/option-table.ts';
import { repositoryOptionTable, tryOptionTable } from '../../checkers/try/input/option-table.ts';
import { switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { clientFlags } from '../client/flags.ts';
import { reportFlag } from '../output/report-flag.ts';

export const tryFlags = {
  ...flagsOf(tryOptionTable),
  ...flagsOf(repositoryOptionTable),
  output: {
    ...clientFlags.output,
    help: "Output format: text (the default), or json, junit, sarif or github, which move the command's output to stderr.",
    parse: oneOf('text', 'json', 'junit', 'sarif', 'github'),
  },
  verbose: switchFlag('With --base, also print what the change does not concern.'),
  report: reportFlag,
};
