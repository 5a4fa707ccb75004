// Flags of the commands that talk to a server. Names and shorthands are kubectl's.
import { shellNames } from '../../runtime/shell/shells.ts';
import {
  parseArguments,
  UnknownFlagError,
  UsageError,
  type FlagTable,
  type Parsed,
} from '../../runtime/options/flag-parser.ts';
import {
  durationIn,
  integerIn,
  list,
  nonEmpty,
  oneOf,
} from '../../cluster/flags/parser/value-parsers.ts';
import { flagNameOf, includesFlag, kubectlFlags, kubectlOnlyFlags } from '../kubectl-names.ts';
import { KubectlOnlyError } from './kubectl-only-error.ts';
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';

/** Parses one of `modes`. As in kubectl, `true` and `false` each stand for one of them. */
const modeOrBoolean =
  <const Mode extends string>(modes: readonly Mode[], ifTrue: Mode, ifFalse: Mode) =>
  (value: string): Mode => {
    if (value === 'true') return ifTrue;
    return value === 'false' ? ifFalse : oneOf(...modes)(value);
  };

const templateFormats = /^(?:jsonpath|custom-columns)(?:=|$)/;
const kubectlOnlyFormats =
  /^(?:kyaml|(?:go-)?template(?:-?file)?|jsonpath-(?:file|as-json)|custom-columns-file)(?:=|$)/;

function outputFormat(text: string): string {
  if (templateFormats.test(text) || kubectlOnlyFormats.test(text)) return text;
  return oneOf('table', 'wide', 'yaml', 'json', 'name', 'jsonpath', 'custom-columns')(text);
}

/** A timer cannot wait for more than 24.8 days. */
export const maxTimeoutMs = 24 * 86_400_000;

/** As in kubectl, a bare number counts seconds. */
const requestTimeout = (text: string): number =>
  durationIn(0, maxTimeoutMs)(/^\d+$/.test(text) ? `${text}s` : text);

export const clientFlags = {
  kubeconfig: fileFlag('Kubeconfig file. Defaults to $KUBECONFIG or ./frontdesk-data/kubeconfig.'),
  context: textFlag(
    'NAME',
    'Context of the kubeconfig to use. If no file is named, it can also be one of ~/.kube/config.',
  ),
  as: textFlag('USER', 'User to impersonate, such as system:serviceaccount:NAMESPACE:NAME.'),
  'request-timeout': {
    value: 'DURATION',
    default: undefined,
    help: 'Maximum duration of each request, including a watch, such as 5s. By default there is none.',
    parse: requestTimeout,
  },
  namespace: {
    shorthand: 'n',
    value: 'NAME',
    default: undefined,
    help: 'Namespace of the objects. Defaults to the kubeconfig\'s namespace, or "default".',
    parse: (value: string) => (value === '' ? undefined : value),
  },
  'all-namespaces': { ...switchFlag('Select objects in all namespaces.'), shorthand: 'A' },
  selector: {
    ...textFlag('LABELS', 'Label selector to filter by, such as app=web.'),
    shorthand: 'l',
  },
  'field-selector': textFlag(
    'FIELDS',
    'Field selector to filter by, such as status.phase=Running.',
  ),
  'sort-by': textFlag(
    'PATH',
    'Sort a list by the field at this JSONPath, such as .metadata.creationTimestamp.',
  ),
  'no-headers': switchFlag('Print a table without its header.'),
  'show-labels': switchFlag('Add the labels as the last column of a table.'),
  'label-columns': {
    value: 'LABEL[,LABEL]',
    shorthand: 'L',
    default: undefined,
    help: 'Add the value of each of these labels as a column of a table. Repeatable.',
    isRepeated: true,
    parse: list,
  },
  'show-resource-version': switchFlag("Add each object's resourceVersion as a column of a table."),
  'resource-version': {
    value: 'VERSION',
    default: undefined,
    help: 'Print the changes after this resourceVersion, instead of starting with the existing objects.',
    parse: integerIn(1, Number.MAX_SAFE_INTEGER),
  },
  output: {
    shorthand: 'o',
    value: 'FORMAT',
    default: undefined,
    help: 'Output format: table (the default), wide, yaml, json, name, jsonpath=TEMPLATE or custom-columns=HEADER:PATH,...',
    parse: outputFormat,
  },
  filename: {
    shorthand: 'f',
    value: 'FILE|DIR|-',
    default: undefined,
    help: 'Manifest file, directory or URL, or - for standard input. Repeatable or comma-separated.',
    isRepeated: true,
    parse: nonEmpty,
  },
  kustomize: {
    ...textFlag('DIR', 'Directory of a kustomization, which kubectl or kustomize on PATH builds.'),
    shorthand: 'k',
    parse: nonEmpty,
  },
  shell: {
    value: 'NAME',
    default: undefined,
    help: 'Shell that evaluates the output: posix (the default), fish, powershell or cmd.',
    parse: oneOf(...shellNames),
  },
  recursive: {
    ...switchFlag('Also read the subdirectories of a directory given with -f.'),
    shorthand: 'R',
  },
  'dry-run': {
    value: 'MODE',
    default: 'none',
    help: 'Dry-run mode: none, client (send no writes) or server (run every check but store nothing).',
    parse: modeOrBoolean(['none', 'client', 'server'], 'client', 'none'),
  },
  cascade: {
    value: 'MODE',
    default: 'background',
    help: 'How to delete dependents, such as the Pods of a Job: background, foreground or orphan.',
    parse: modeOrBoolean(['background', 'foreground', 'orphan'], 'background', 'orphan'),
  },
  all: switchFlag('Select all objects of the resource in the namespace.'),
  'ignore-not-found': switchFlag('Do not treat an object that does not exist as an error.'),
  wait: {
    ...switchFlag('Wait until the objects are gone, which includes waiting for their finalizers.'),
    default: 'true',
  },
  timeout: {
    value: 'DURATION',
    default: undefined,
    help: 'Fail if the objects are not gone after this time, such as 30s. 0 sets no limit.',
    parse: durationIn(0, maxTimeoutMs),
  },
  'server-side': {
    ...switchFlag('Use server-side apply. Implied by --field-manager and --force-conflicts.'),
    default: undefined,
  },
  'force-conflicts': {
    ...switchFlag('In a server-side apply, take over fields that another manager owns.'),
    default: undefined,
  },
  force: switchFlag('Delete and create an object again if the server refuses to update it.'),
  'grace-period': {
    ...textFlag(
      'SECONDS',
      "Time that a Pod gets to terminate, or -1 for the Pod's own. Without --force, 0 counts as 1.",
    ),
    parse: integerIn(-1, Number.MAX_SAFE_INTEGER),
  },
  prune: switchFlag(
    'Delete the objects of earlier applies that are not in the manifests. Needs -l or --all.',
  ),
  'prune-allowlist': {
    value: 'GROUP/VERSION/KIND',
    default: undefined,
    help: 'Kind to prune, such as core/v1/ConfigMap, in place of the default kinds. Repeatable.',
    isRepeated: true,
    parse: list,
  },
  'field-manager': textFlag(
    'NAME',
    'Name of the manager that owns the applied fields. Defaults to frontdesk.',
  ),
  validate: {
    value: 'MODE',
    default: 'strict',
    help: 'How to treat unknown fields: strict, warn or ignore.',
    parse: modeOrBoolean(['strict', 'warn', 'ignore'], 'strict', 'ignore'),
  },
  watch: { ...switchFlag('Watch for changes and print them as they happen.'), shorthand: 'w' },
  'output-watch-events': switchFlag('With --watch, also print the type of each event.'),
  raw: textFlag('PATH', 'Print the response to a GET request for this path, such as /readyz.'),
  history: {
    ...textFlag('KEY', 'Show the revisions of this key or KIND/NAME that have not been compacted.'),
    // If the value is empty, the arguments name the key.
    parse: (text: string) => text,
  },
  'keys-only': switchFlag('Print keys without their values.'),
  'show-managed-fields': switchFlag('Include metadata.managedFields in the output.'),
  limit: {
    value: 'COUNT',
    default: '1000',
    help: 'Maximum number of most recent changes to print.',
    parse: integerIn(1, 10_000),
  },
  reverse: switchFlag('Print the oldest change first.'),
};

type FlagName = keyof typeof clientFlags;

const connectionFlags = ['kubeconfig', 'context', 'as', 'request-timeout'] as const;

const manifestFlags = [
  ...connectionFlags,
  'namespace',
  'filename',
  'recursive',
  'dry-run',
] as const;

const readFlags = [
  ...connectionFlags,
  'namespace',
  'all-namespaces',
  'selector',
  'field-selector',
  'output',
  'no-headers',
  'show-labels',
  'label-columns',
  'show-resource-version',
  'show-managed-fields',
] as const;

const flagsByCommand = {
  apply: [
    ...manifestFlags,
    'kustomize',
    'selector',
    'prune',
    'all',
    'prune-allowlist',
    'force',
    'server-side',
    'force-conflicts',
    'field-manager',
    'validate',
    'output',
  ],
  get: [
    ...readFlags,
    'filename',
    'recursive',
    'ignore-not-found',
    'sort-by',
    'watch',
    'output-watch-events',
    'raw',
  ],
  watch: [...readFlags, 'filename', 'resource-version'],
  delete: [
    ...manifestFlags,
    'selector',
    'field-selector',
    'all',
    'all-namespaces',
    'cascade',
    'ignore-not-found',
    'wait',
    'timeout',
    'force',
    'grace-period',
    'output',
  ],
  inspect: [
    ...connectionFlags,
    'namespace',
    'watch',
    'history',
    'limit',
    'output',
    'keys-only',
    'show-managed-fields',
  ],
  at: [...connectionFlags, 'shell'],
  log: [...connectionFlags, 'namespace', 'limit', 'reverse'],
  blame: [...connectionFlags, 'namespace'],
} as const satisfies Readonly<Record<string, readonly FlagName[]>>;

export type ClientCommand = keyof typeof flagsByCommand;
export type ClientArguments = Parsed<typeof clientFlags>;

/** Store keys are not API objects, so the server has no table for them. */
const keyOutputFlag = {
  ...clientFlags.output,
  help: 'Output format: yaml or json. With pretty, each key is followed by its value as indented YAML. The default is two lines per key.',
  parse: oneOf('yaml', 'json', 'pretty'),
};

const keyLimitFlag = {
  value: 'COUNT',
  default: undefined,
  help: 'Maximum number of keys to print, 1000 by default. With --history, print only this many of the latest changes. With --watch, exit after this many changes.',
  parse: clientFlags.limit.parse,
};

/** The -o of the commands that write objects. */
export const objectOutputFlag = {
  ...clientFlags.output,
  help: 'Print the object as yaml, json, name or jsonpath=TEMPLATE.',
  parse: (text: string): string =>
    text.startsWith('jsonpath=') || kubectlOnlyFormats.test(text)
      ? text
      : oneOf('yaml', 'json', 'name', 'jsonpath')(text),
};

/** The -l of `apply` and `diff`. */
export const manifestSelectorFlag = {
  ...clientFlags.selector,
  help: 'Use only the manifests, and prune only the objects, that match this label selector.',
};

const overrides: Partial<Record<ClientCommand, FlagTable>> = {
  apply: {
    output: objectOutputFlag,
    selector: manifestSelectorFlag,
    all: switchFlag('With --prune, consider the objects with any labels.'),
  },
  delete: {
    force: switchFlag('Delete Pods at once, without a grace period. Finalizers still apply.'),
    output: {
      ...clientFlags.output,
      help: 'With name, print only TYPE/NAME for each object.',
      parse: oneOf('name'),
    },
  },
  inspect: { output: keyOutputFlag, limit: keyLimitFlag },
};

export function flagsForCommand(command: ClientCommand): FlagTable {
  const flags = flagsByCommand[command].map((name) => [name, clientFlags[name]] as const);
  return { ...Object.fromEntries(flags), ...overrides[command] };
}

/** Splits combined shorthands that start with a switch (-R, -A or -w): `-Rf` becomes `-R -f`. */
export function splitShorthands(argv: readonly string[]): string[] {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  return argv.flatMap((word, index) =>
    index < end && /^-[RAw][RAwfnloL]/.test(word)
      ? [word.slice(0, 2), ...splitShorthands([`-${word.slice(2)}`])]
      : [word],
  );
}

/** Flags that the command does not accept are undefined in the result. */
export function parseClientArguments(
  command: ClientCommand,
  argv: readonly string[],
): ClientArguments {
  // Safe because the command's flags are a subset of the table, and every value may be undefined.
  return parseKubectlArguments(flagsForCommand(command), command, argv) as ClientArguments;
}

/** Throws KubectlOnlyError for a flag or an output format that only kubectl's command has. */
export function parseKubectlArguments<Table extends FlagTable>(
  table: Table,
  command: string,
  argv: readonly string[],
): Parsed<Table> {
  let parsed: Parsed<Table>;
  try {
    parsed = parseArguments(table, splitShorthands(argv));
  } catch (error) {
    if (!(error instanceof UnknownFlagError)) throw error;
    const name = flagNameOf(error.flag);
    if (command === 'get' && name === '--resource-version')
      throw new UsageError(
        `unknown flag: ${name}; to print the changes after a resourceVersion, use frontdesk watch`,
      );
    throw kubectlHasFlag(command, name) ? new KubectlOnlyError(`unknown flag: ${name}`) : error;
  }
  const format = kubectlOnlyFormats.exec(String(parsed.flags['output']))?.[0].replace('=', '');
  if (format !== undefined) throw new KubectlOnlyError(`unknown output format: ${format}`);
  return parsed;
}

function kubectlHasFlag(command: string, name: string): boolean {
  const byCommand: typeof kubectlOnlyFlags = { ...kubectlFlags, ...kubectlOnlyFlags };
  const flags = byCommand[command === 'watch' ? 'get' : command];
  return flags !== undefined && includesFlag([...kubectlFlags.global, ...flags], name);
}

/** Returns the query parameters for -l and --field-selector. */
export function selectorQuery(
  flags: Partial<Pick<ClientArguments['flags'], 'selector' | 'field-selector'>>,
): URLSearchParams {
  const query = new URLSearchParams();
  if (flags.selector !== undefined) query.set('labelSelector', flags.selector);
  if (flags['field-selector'] !== undefined) query.set('fieldSelector', flags['field-selector']);
  return query;
}
