// The flags of `frontdesk learn`.
import type { FlagTable } from '../../apiserver/flags/parser/parse.js';
import { integerIn, nonEmpty, oneOf } from '../../apiserver/flags/parser/value-parsers.js';

export const learnFlags = {
  members: {
    value: '1|3|5',
    fallback: '3',
    help: 'how many members the cluster has, each a process with a log of its own',
    parse: oneOf('1', '3', '5'),
  },
  'data-dir': {
    value: 'DIR',
    fallback: undefined,
    help: 'keep everything there; unset: a temporary folder, removed at the end',
    parse: nonEmpty,
  },
  'console-port': {
    value: 'PORT',
    fallback: '0',
    help: 'port of the page; 0 takes any free one',
    parse: integerIn(0, 65535),
  },
  'history-bytes': {
    value: 'BYTES',
    fallback: '268435456',
    help: 'how much of the past is kept for going back in time; beyond it the older half is compacted',
    parse: integerIn(1_000_000, 2 ** 31 - 1),
  },
} as const satisfies FlagTable;
