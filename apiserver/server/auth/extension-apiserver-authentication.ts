// Builds the data that tells aggregated API servers which client CAs and front proxies to trust.
import type { Config } from '../../flags/config.js';
import { frontProxyClientName } from '../../pki/pki.js';
import type { Credentials } from '../certs/credential-files.js';

/**
 * Returns the data of the ConfigMap `extension-apiserver-authentication`.
 * @param serverCas The CAs of all servers that share the store.
 */
export function buildAuthenticationInfo(
  { frontProxy }: Pick<Config, 'frontProxy'>,
  { clientAuthorities, proxyAuthorities, generatedProxyCas: generated }: Credentials,
  serverCas: readonly string[],
): Readonly<Record<string, string>> {
  const clients = [...[...serverCas].sort(), ...clientAuthorities].map(withFinalNewline).join('');
  const proxies = [...proxyAuthorities, ...generated.toSorted()];
  if (proxies.length === 0) return { 'client-ca-file': clients };
  // The aggregator always sends the standard headers, whichever ones this server accepts.
  const withOwn = (configured: readonly string[], own: string): string =>
    JSON.stringify(generated.length === 0 ? configured : [...new Set([...configured, own])]);
  const allowsAnyName = proxyAuthorities.length > 0 && frontProxy.allowedNames.length === 0;
  return {
    'client-ca-file': clients,
    'requestheader-client-ca-file': proxies.map(withFinalNewline).join(''),
    'requestheader-username-headers': withOwn(frontProxy.userHeaders, 'x-remote-user'),
    'requestheader-uid-headers': withOwn(frontProxy.uidHeaders, 'x-remote-uid'),
    'requestheader-group-headers': withOwn(frontProxy.groupHeaders, 'x-remote-group'),
    'requestheader-extra-headers-prefix': withOwn(frontProxy.extraPrefixes, 'x-remote-extra-'),
    'requestheader-allowed-names': allowsAnyName
      ? '[]'
      : withOwn(frontProxy.allowedNames, frontProxyClientName),
  };
}

/** PEM files may lack a final newline. */
const withFinalNewline = (pem: string): string => (pem.endsWith('\n') ? pem : `${pem}\n`);
