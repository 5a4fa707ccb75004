// Flags of create, run, label, annotate, patch, replace and scale, and the parts that the other
// commands from kubectl build their tables from. Names and shorthands are kubectl's.
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { durationIn, integerIn, list, oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { UsageError, type Flag, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { clientFlags, maxTimeoutMs, objectOutputFlag } from './flags.ts';

const { kubeconfig, context, as, namespace, filename, recursive, selector, all, validate } =
  clientFlags;

/** The flags that choose the server, the user and the namespace. */
export const namespacedFlags = {
  kubeconfig,
  context,
  as,
  'request-timeout': clientFlags['request-timeout'],
  namespace,
};

export const commonFlags = {
  ...namespacedFlags,
  'dry-run': clientFlags['dry-run'],
  output: objectOutputFlag,
};

export const fileFlags = { filename, recursive };

/** The flags that choose objects in place of their names. */
export const targetFlags = { ...fileFlags, selector, all };

export type WriteFlags = FlagValues<typeof commonFlags>;

export const timeoutFlag = (help: string, defaultValue: string): Flag<number> => ({
  value: 'DURATION',
  default: defaultValue,
  help,
  parse: durationIn(-maxTimeoutMs, maxTimeoutMs),
});

/** Splits the `KEY=VALUE` of a flag or an argument. */
export function splitPair(pair: string, subject: string): [key: string, value: string] {
  const [key = '', value] = pair.split(/=(.*)/s);
  if (key === '' || value === undefined) throw new UsageError(`invalid ${subject}: ${pair}`);
  return [key, value];
}

/** Defines a repeatable flag whose values may contain commas. No argument can contain a NUL. */
export const repeatedFlag = (value: string, help: string): Flag<readonly string[]> => ({
  value,
  default: undefined,
  help: `${help} Repeatable.`,
  isRepeated: true,
  separator: '\0',
  parse: (text) => text.split('\0'),
});

export const commaListFlag = (value: string, help: string): Flag<readonly string[]> => ({
  value,
  default: undefined,
  help: `${help} Repeatable or comma-separated.`,
  isRepeated: true,
  parse: list,
});

const countFlag = (help: string): Flag<number> => ({
  value: 'COUNT',
  default: undefined,
  help,
  parse: integerIn(0, 2 ** 31 - 1),
});

const port: Flag<number> = {
  value: 'PORT',
  default: undefined,
  help: 'Port that the container exposes.',
  parse: integerIn(1, 65535),
};

export const manifestFlags = { ...commonFlags, filename, recursive, validate };

export const selectionFlags = { ...commonFlags, ...targetFlags };

export const dataFlags = {
  'from-literal': repeatedFlag('KEY=VALUE', 'Key and value to store.'),
  'from-file': commaListFlag(
    '[KEY=]PATH',
    'File to store, by default under its name, or a directory of such files.',
  ),
  'from-env-file': commaListFlag('FILE', 'File with a KEY=VALUE to store on each line.'),
};

export const secretFlags = {
  generic: {
    ...commonFlags,
    ...dataFlags,
    type: textFlag('TYPE', 'Type of the Secret. Defaults to Opaque.'),
  },
  tls: {
    ...commonFlags,
    cert: fileFlag('PEM file with the certificate.'),
    key: fileFlag('PEM file with the private key of the certificate.'),
  },
};

export const createFlags = {
  configmap: { ...commonFlags, ...dataFlags },
  deployment: {
    ...commonFlags,
    image: commaListFlag('IMAGE', 'Image of a container.'),
    replicas: { ...countFlag('Number of Pods.'), shorthand: 'r', default: '1' },
    port,
  },
};

export const writeFlags = {
  create: {
    ...manifestFlags,
    ...createFlags.deployment,
    ...secretFlags.generic,
    ...secretFlags.tls,
  },
  run: {
    ...commonFlags,
    image: textFlag('IMAGE', 'Image of the container.'),
    port,
    env: repeatedFlag('NAME=VALUE', 'Environment variable of the container.'),
    labels: {
      ...commaListFlag('KEY=VALUE', 'Label of the Pod, in place of run=NAME.'),
      shorthand: 'l',
    },
    restart: {
      value: 'POLICY',
      default: 'Always',
      help: 'Restart policy: Always, OnFailure or Never.',
      parse: oneOf('Always', 'OnFailure', 'Never'),
    },
    command: switchFlag("Use the words after -- as the container's command, not as its arguments."),
  },
  label: {
    ...selectionFlags,
    overwrite: switchFlag('Allow a new value for a label that has one.'),
  },
  annotate: {
    ...selectionFlags,
    overwrite: switchFlag('Allow a new value for an annotation that has one.'),
  },
  patch: {
    ...commonFlags,
    filename,
    recursive,
    patch: { ...textFlag('PATCH', 'The patch, as JSON or YAML.'), shorthand: 'p' },
    'patch-file': fileFlag('File that holds the patch.'),
    type: {
      value: 'TYPE',
      default: 'strategic',
      help: 'Type of the patch: strategic, merge or json.',
      parse: oneOf('strategic', 'merge', 'json'),
    },
    subresource: textFlag('NAME', 'Patch this subresource, such as status.'),
  },
  replace: manifestFlags,
  scale: {
    ...selectionFlags,
    replicas: countFlag('New number of replicas.'),
    'current-replicas': countFlag('Scale only if this is the current number of replicas.'),
  },
};
