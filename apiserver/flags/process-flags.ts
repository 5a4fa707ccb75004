// Flags that apply only when the server runs as its own process. They are not startCluster options.
import type { FlagTable } from './parser/parse.js';
import { boolean, consoleMode, integerIn, nonEmpty, oneOf } from './parser/value-parsers.js';

export const processFlags = {
  'ready-format': {
    value: 'FORMAT',
    fallback: 'text',
    help: 'what stdout says once the server answers: text for people, json for programs: url, kubeconfig and pid in one line',
    parse: oneOf('text', 'json'),
  },
  console: {
    value: '',
    fallback: undefined,
    help: 'serve a page that shows what happens inside, on this machine only; --console=control: it may also hold writes and break things',
    parse: consoleMode,
  },
  'console-port': {
    value: 'PORT',
    fallback: '0',
    help: 'port of that page; 0 takes any free one',
    parse: integerIn(0, 65535),
  },
  'tracing-config-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'send requests as spans to an OpenTelemetry collector; the file is a TracingConfiguration',
    parse: nonEmpty,
  },
  'exit-with-parent': {
    value: '',
    fallback: 'false',
    help: 'stop when the process that started this one has gone; shells, npm and npx in between do not hide it',
    parse: boolean,
  },
  'exit-with-stdin': {
    value: '',
    fallback: 'false',
    help: 'stop when standard input ends: a pipe that the starting program holds until it has gone',
    parse: boolean,
  },
} as const satisfies FlagTable;
