// What other API servers of the cluster are told of this one's users: whose certificates it takes, and which proxies it believes.
import type { Config } from '../../flags/config.js';
import type { Credentials } from '../certs/credential-files.js';

/** By the names that the ConfigMap `extension-apiserver-authentication` has. `authorities`: of all servers. */
export function authenticationInfoOf(
  { frontProxy }: Pick<Config, 'frontProxy'>,
  { clientAuthorities, proxyAuthorities }: Credentials,
  authorities: readonly string[],
): Readonly<Record<string, string>> {
  const clients = [...[...authorities].sort(), ...clientAuthorities].map(whole).join('');
  if (proxyAuthorities.length === 0) return { 'client-ca-file': clients };
  return {
    'client-ca-file': clients,
    'requestheader-client-ca-file': proxyAuthorities.map(whole).join(''),
    'requestheader-username-headers': JSON.stringify(frontProxy.userHeaders),
    'requestheader-uid-headers': JSON.stringify(frontProxy.uidHeaders),
    'requestheader-group-headers': JSON.stringify(frontProxy.groupHeaders),
    'requestheader-extra-headers-prefix': JSON.stringify(frontProxy.extraPrefixes),
    'requestheader-allowed-names': JSON.stringify(frontProxy.allowedNames),
  };
}

/** Files may end without a line feed. */
const whole = (pem: string): string => (pem.endsWith('\n') ? pem : `${pem}\n`);
