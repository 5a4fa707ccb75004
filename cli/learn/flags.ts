// The flags of `frontdesk learn`.
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { integerIn, nonEmpty, oneOf } from '../../cluster/flags/parser/value-parsers.ts';

export const learnFlags = {
  members: {
    value: '1|3|5',
    default: '3',
    help: 'Number of cluster members. Each runs in its own process with its own WAL.',
    parse: oneOf('1', '3', '5'),
  },
  'simulated-nodes': {
    value: 'COUNT',
    default: undefined,
    help: 'Number of simulated nodes that run Pods from the start. The lessons expect the default: one node, whose controllers are stopped until `frontdesk learn start-controllers`.',
    parse: integerIn(0, 10),
  },
  'data-dir': {
    value: 'DIR',
    default: undefined,
    help: "Directory for the cluster's data. Defaults to a temporary directory that is removed on exit.",
    parse: nonEmpty,
  },
  'console-port': {
    value: 'PORT',
    default: '0',
    help: 'Port of the web console. 0 selects a free port.',
    parse: integerIn(0, 65535),
  },
  'history-bytes': {
    value: 'BYTES',
    default: '268435456',
    help: 'Store size above which the older half of the revision history is compacted.',
    parse: integerIn(1_000_000, 2 ** 31 - 1),
  },
} as const satisfies FlagTable;
