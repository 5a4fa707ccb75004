// Flags of create, run, label, patch, replace and scale. Names and shorthands are kubectl's.
import { fileFlag, switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.js';
import { integerIn, list, oneOf } from '../../cluster/flags/parser/value-parsers.js';
import type { Flag, FlagValues } from '../../runtime/flag-parser.js';
import { clientFlags, kubectlOnlyFormats } from './flags.js';

const { kubeconfig, context, as, namespace, filename, recursive, selector, validate } = clientFlags;

const commonFlags = {
  kubeconfig,
  context,
  as,
  'request-timeout': clientFlags['request-timeout'],
  namespace,
  'dry-run': clientFlags['dry-run'],
  output: {
    ...clientFlags.output,
    help: 'Print the object as yaml, json, name or jsonpath=TEMPLATE.',
    parse: (text: string): string =>
      text.startsWith('jsonpath=') || kubectlOnlyFormats.test(text)
        ? text
        : oneOf('yaml', 'json', 'name', 'jsonpath')(text),
  },
};

export type WriteFlags = FlagValues<typeof commonFlags>;

/** Defines a repeatable flag whose values may contain commas. No argument can contain a NUL. */
const repeatedFlag = (value: string, help: string): Flag<readonly string[]> => ({
  value,
  default: undefined,
  help: `${help} Repeatable.`,
  isRepeated: true,
  separator: '\0',
  parse: (text) => text.split('\0'),
});

const commaListFlag = (value: string, help: string): Flag<readonly string[]> => ({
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

const selectionFlags = {
  ...commonFlags,
  filename,
  recursive,
  selector,
  all: switchFlag('Select all objects of the resource in the namespace.'),
};

export const createFlags = {
  configmap: {
    ...commonFlags,
    'from-literal': repeatedFlag('KEY=VALUE', 'Key and value to store.'),
    'from-file': commaListFlag(
      '[KEY=]PATH',
      'File to store, by default under its name, or a directory of such files.',
    ),
  },
  deployment: {
    ...commonFlags,
    image: commaListFlag('IMAGE', 'Image of a container.'),
    replicas: { ...countFlag('Number of Pods.'), shorthand: 'r', default: '1' },
    port,
  },
  namespace: commonFlags,
};

export const writeFlags = {
  create: { ...manifestFlags, ...createFlags.configmap, ...createFlags.deployment },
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
