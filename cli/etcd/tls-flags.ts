// The flags of `frontdesk etcd` that restrict TLS beyond chain validation: CRLs, allowed names,
// cipher suites and protocol versions.
import type { SecureVersion } from 'node:tls';
import { cipherSuites } from '../../cluster/flags/cipher-suites.ts';
import {
  requireFlag,
  UsageError,
  type FlagTable,
  type FlagValues,
} from '../../runtime/options/flag-parser.ts';
import { list, oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import type { MemberConfig, TlsLimits } from '../../cluster/flags/member-config.ts';

const fileFlag = (help: string) => ({
  value: 'FILE',
  default: undefined,
  help,
  parse: (text: string): string | undefined => (text === '' ? undefined : text),
});
const listFlag = (value: string, help: string) => ({ value, default: '', help, parse: list });

export const tlsFlags = {
  'peer-client-cert-file': fileFlag(
    'Client certificate for outgoing peer connections. Defaults to --peer-cert-file.',
  ),
  'peer-client-key-file': fileFlag('Private key for --peer-client-cert-file.'),
  'client-crl-file': fileFlag('Revocation list (CRL) for client certificates. Reloaded on change.'),
  'peer-crl-file': fileFlag('Revocation list (CRL) for peer certificates. Reloaded on change.'),
  'client-cert-allowed-hostname': listFlag(
    'HOSTS',
    'Accept only client certificates that are valid for one of these hosts.',
  ),
  'peer-cert-allowed-cn': listFlag(
    'NAMES',
    'Accept only peer certificates with one of these common names.',
  ),
  'peer-cert-allowed-hostname': listFlag(
    'HOSTS',
    'Accept only peer certificates that are valid for one of these hosts.',
  ),
  'cipher-suites': {
    value: 'NAMES',
    default: '',
    help: 'TLS 1.2 cipher suites for clients and peers, by their Go names. If unset, OpenSSL chooses.',
    parse: cipherSuites,
  },
  'tls-min-version': {
    value: 'VERSION',
    default: 'TLS1.2',
    help: 'Minimum TLS version: TLS1.2 or TLS1.3.',
    parse: oneOf('', 'TLS1.2', 'TLS1.3'),
  },
  'tls-max-version': {
    value: 'VERSION',
    default: '',
    help: 'Maximum TLS version: TLS1.2 or TLS1.3. Defaults to the newest.',
    parse: oneOf('', 'TLS1.2', 'TLS1.3'),
  },
} as const satisfies FlagTable;

type Values = FlagValues<typeof tlsFlags>;

const versions: Readonly<Record<string, SecureVersion>> = {
  'TLS1.2': 'TLSv1.2',
  'TLS1.3': 'TLSv1.3',
};

/** Adds the TLS restrictions to `member`. Throws a UsageError with etcd's message on a conflict. */
export function withTlsLimits(member: MemberConfig, values: Values): MemberConfig {
  const minVersion = versions[requireFlag(values, 'tls-min-version')] ?? 'TLSv1.2';
  const maxVersion = versions[requireFlag(values, 'tls-max-version')];
  const ciphers = requireFlag(values, 'cipher-suites');
  if (maxVersion !== undefined && minVersion > maxVersion)
    throw new UsageError('min version (TLS1.3) is greater than max version (TLS1.2)');
  if (minVersion === 'TLSv1.3' && ciphers.length > 0)
    throw new UsageError('cipher suites cannot be configured when only TLS1.3 is enabled');
  const shared = { ciphers, minVersion, maxVersion };
  const clients: TlsLimits = {
    ...shared,
    crlFile: values['client-crl-file'],
    allowedNames: [],
    allowedHosts: requireFlag(values, 'client-cert-allowed-hostname'),
  };
  const peers: TlsLimits = {
    ...shared,
    crlFile: values['peer-crl-file'],
    allowedNames: requireFlag(values, 'peer-cert-allowed-cn'),
    allowedHosts: requireFlag(values, 'peer-cert-allowed-hostname'),
  };
  if (peers.allowedNames.length > 0 && peers.allowedHosts.length > 0)
    throw new UsageError(
      '--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive',
    );
  const certificate = values['peer-client-cert-file'];
  const key = values['peer-client-key-file'];
  if ((certificate === undefined) !== (key === undefined))
    throw new UsageError(
      '--peer-client-cert-file and --peer-client-key-file must both be present or both absent',
    );
  const clientKeyPair = certificate !== undefined && key !== undefined && { certificate, key };
  return {
    ...member,
    clients: { ...member.clients, tls: { ...member.clients.tls, limits: clients } },
    peers: {
      ...member.peers,
      tls: { ...member.peers.tls, limits: peers, ...(clientKeyPair && { clientKeyPair }) },
    },
  };
}
