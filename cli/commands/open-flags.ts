// The flags of `frontdesk open`. They have their own file so that help does not load the server.
import { flags } from '../../cluster/flags/server-flags.ts';
import { fileFlag, switchFlag } from '../../cluster/flags/parser/flag-builders.ts';

export const openFlags = {
  'encryption-provider-config': {
    ...flags['encryption-provider-config'],
    help: "The cluster's EncryptionConfiguration, to decrypt values that are encrypted at rest.",
  },
  kubeconfig: fileFlag(
    'A new file for the kubeconfig, which is removed on exit. The default is a temporary file.',
  ),
  'secure-port': {
    ...flags['secure-port'],
    default: '0',
    help: 'The port on 127.0.0.1. 0 selects a free port.',
  },
  console: switchFlag(
    'Also serve the web console, which lists the keys and their sizes by prefix.',
  ),
  'etcd-prefix': {
    ...flags['etcd-prefix'],
    default: undefined,
    help: "The prefix of the cluster's keys. The default is to detect it.",
  },
  'skip-hash-check': switchFlag('Open a snapshot even if its SHA-256 does not match.'),
};
