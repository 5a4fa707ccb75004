// Flags that apply only when the server runs as its own process. They are not startCluster options.
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { consoleMode, integerIn, list, machineAddress, oneOf } from './parser/value-parsers.ts';
import { fileFlag, switchFlag, listFlag, textFlag } from './parser/flag-builders.ts';

export const processFlags = {
  'cluster-address': {
    value: 'IP',
    default: undefined,
    help: "Run as a member of a cluster at this address of the machine. It sets the defaults of --bind-address and --advertise-address, of --name (the host's name), of --listen-peer-urls (https://IP:2380) and of --shutdown-delay-duration (5s).",
    parse: machineAddress,
  },
  join: textFlag(
    'TOKEN|FILE',
    "Join a cluster with a token from `frontdesk member token`, a file with such a token, or an administrator's kubeconfig, in place of an unreachable member with the same --name. A server that has data checks that it is in that cluster.",
  ),
  'ready-format': {
    value: 'FORMAT',
    default: 'text',
    help: 'Format of the readiness message on stdout: text, or json for one line with url, kubeconfig and pid.',
    parse: oneOf('text', 'json'),
  },
  crds: listFlag(
    list,
    'Files, directories or globs with CRDs to install before the server is ready. Other kinds are skipped.',
  ),
  objects: listFlag(
    list,
    'Files, directories or globs with objects to create or update, with their status, before the server is ready.',
  ),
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
  'tracing-config-file': fileFlag(
    'TracingConfiguration file for exporting request spans to an OpenTelemetry collector.',
  ),
  'exit-with-parent': switchFlag(
    'Stop when the process that started the server exits, even if it was started through a shell, npm or npx.',
  ),
  'exit-with-stdin': switchFlag(
    'Stop when stdin closes, for example when the process that holds the pipe exits.',
  ),
} as const satisfies FlagTable;
