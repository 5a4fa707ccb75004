// Flags that apply only when the server runs as its own process. They are not startCluster options.
import type { FlagTable } from '../../runtime/flag-parser.js';
import { boolean, consoleMode, integerIn, list, nonEmpty, oneOf } from './parser/value-parsers.js';

export const processFlags = {
  'ready-format': {
    value: 'FORMAT',
    default: 'text',
    help: 'Format of the readiness message on stdout: text, or json for one line with url, kubeconfig and pid.',
    parse: oneOf('text', 'json'),
  },
  crds: {
    value: 'LIST',
    isRepeated: true,
    default: undefined,
    help: 'Files, directories or globs with CRDs to install before the server is ready. Other kinds are skipped.',
    parse: list,
  },
  objects: {
    value: 'LIST',
    isRepeated: true,
    default: undefined,
    help: 'Files, directories or globs with objects to create or update, with their status, before the server is ready.',
    parse: list,
  },
  console: {
    value: '',
    default: undefined,
    help: "Serve the web console, which shows the server's internals, on localhost only. --console=control also allows pausing writes and injecting faults.",
    parse: consoleMode,
  },
  'console-port': {
    value: 'PORT',
    default: '0',
    help: 'Port of the web console. 0 selects a free port.',
    parse: integerIn(0, 65535),
  },
  'tracing-config-file': {
    value: 'FILE',
    default: undefined,
    help: 'TracingConfiguration file for exporting request spans to an OpenTelemetry collector.',
    parse: nonEmpty,
  },
  'exit-with-parent': {
    value: '',
    default: 'false',
    help: 'Stop when the process that started the server exits, even if it was started through a shell, npm or npx.',
    parse: boolean,
  },
  'exit-with-stdin': {
    value: '',
    default: 'false',
    help: 'Stop when stdin closes, for example when the process that holds the pipe exits.',
    parse: boolean,
  },
} as const satisfies FlagTable;
