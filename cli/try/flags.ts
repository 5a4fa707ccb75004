// The flags of `frontdesk try`. They have their own file so that help does not load the server.
import { durationIn, integerIn, oneOf } from '../../apiserver/flags/parser/value-parsers.js';
import { flags } from '../../apiserver/flags/server-flags.js';
import { clientFlags } from '../client/flags.js';

export const tryFlags = {
  filename: clientFlags.filename,
  recursive: clientFlags.recursive,
  namespace: {
    ...clientFlags.namespace,
    help: 'Namespace to create first, and to use for manifests that name none.',
  },
  output: {
    ...clientFlags.output,
    help: "Output format: text (the default) or json, which moves the command's output to stderr.",
    parse: oneOf('text', 'json'),
  },
  timeout: {
    value: 'DURATION',
    fallback: '1m',
    help: 'Maximum time for the cluster to settle after the command has exited.',
    parse: durationIn(0, 3600_000),
  },
  'simulated-nodes': {
    value: 'COUNT',
    fallback: '3',
    help: 'Number of simulated nodes.',
    parse: integerIn(1, 5000),
  },
  'simulation-strict': flags['simulation-strict'],
  'pod-behavior-file': flags['pod-behavior-file'],
};
