// The flags of `frontdesk try`. They have their own file so that help does not load the server.
import { boolean, durationIn, integerIn, oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { flags } from '../../cluster/flags/server-flags.js';
import { clientFlags } from '../client/flags.js';

export const tryFlags = {
  filename: clientFlags.filename,
  recursive: clientFlags.recursive,
  namespace: {
    ...clientFlags.namespace,
    help: 'Namespace to create first, and to make the default for the manifests and the command.',
  },
  output: {
    ...clientFlags.output,
    help: "Output format: text (the default), or json or junit, which move the command's output to stderr.",
    parse: oneOf('text', 'json', 'junit'),
  },
  'fail-on-warning': {
    value: '',
    default: 'false',
    help: 'Exit with code 1 if there is a warning that --ignore does not accept.',
    parse: boolean,
  },
  'fail-on-note': {
    value: '',
    default: 'false',
    help: 'Exit with code 1 if there is a note or a warning that --ignore does not accept.',
    parse: boolean,
  },
  ignore: {
    value: 'RULE[:KIND/NAME]',
    default: undefined,
    help: 'Accept the findings of a rule or the notes of an assumption, for all objects or for one. Repeatable or comma-separated.',
    isRepeated: true,
    parse: (text: string) => text.split(','),
  },
  timeout: {
    value: 'DURATION',
    default: '1m',
    help: 'Maximum time for the cluster to settle after the command has exited.',
    parse: durationIn(0, 3600_000),
  },
  'kubernetes-version': {
    value: 'RELEASE',
    default: undefined,
    help: 'Report what an older release, such as 1.31, would reject or drop. Without it, the report gives the lowest release that works.',
    parse: (text: string) => text,
  },
  'simulated-nodes': {
    value: 'COUNT',
    default: '3',
    help: 'Number of simulated nodes.',
    parse: integerIn(1, 5000),
  },
  'simulation-strict': flags['simulation-strict'],
  'pod-behavior-file': flags['pod-behavior-file'],
};
