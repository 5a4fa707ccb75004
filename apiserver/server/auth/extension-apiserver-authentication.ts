// Builds the data that tells aggregated API servers which client CAs and front proxies to trust.
import type { Config } from '../../flags/config.js';
import type { Credentials } from '../certs/credential-files.js';

/**
 * Returns the data of the ConfigMap `extension-apiserver-authentication`.
 * @param serverCas The CAs of all servers that share the store.
 */
export function buildAuthenticationInfo(
  { frontProxy }: Pick<Config, 'frontProxy'>,
  { clientAuthorities, proxyAuthorities }: Credentials,
  serverCas: readonly string[],
): Readonly<Record<string, string>> {
  const clients = [...[...serverCas].sort(), ...clientAuthorities].map(withFinalNewline).join('');
  if (proxyAuthorities.length === 0) return { 'client-ca-file': clients };
  return {
    'client-ca-file': clients,
    'requestheader-client-ca-file': proxyAuthorities.map(withFinalNewline).join(''),
    'requestheader-username-headers': JSON.stringify(frontProxy.userHeaders),
    'requestheader-uid-headers': JSON.stringify(frontProxy.uidHeaders),
    'requestheader-group-headers': JSON.stringify(frontProxy.groupHeaders),
    'requestheader-extra-headers-prefix': JSON.stringify(frontProxy.extraPrefixes),
    'requestheader-allowed-names': JSON.stringify(frontProxy.allowedNames),
  };
}

/** PEM files may lack a final newline. */
const withFinalNewline = (pem: string): string => (pem.endsWith('\n') ? pem : `${pem}\n`);
