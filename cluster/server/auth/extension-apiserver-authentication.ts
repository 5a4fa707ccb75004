// Builds the data that tells aggregated API servers which client CAs and front proxies to trust.
import type { Config } from '../../flags/config.ts';
import { frontProxyClientName } from '../../../apiserver/pki/pki.ts';
import type { Credentials } from '../certs/credential-files.ts';

/**
 * Returns the data of the ConfigMap `extension-apiserver-authentication`.
 * @param serverCas The CAs of all servers that share the store.
 */
export function buildAuthenticationInfo(
  { frontProxy }: Pick<Config, 'frontProxy'>,
  { clientAuthorities, proxyAuthorities, generatedProxyCas }: Credentials,
  serverCas: readonly string[],
): Readonly<Record<string, string>> {
  const clientCaBundle = [...[...serverCas].sort(), ...clientAuthorities]
    .map(withFinalNewline)
    .join('');
  const proxyCas = [...proxyAuthorities, ...generatedProxyCas.toSorted()];
  if (proxyCas.length === 0) return { 'client-ca-file': clientCaBundle };
  // The aggregator always sends the standard headers, whichever ones this server accepts.
  const withStandard = (configured: readonly string[], standard: string): string =>
    JSON.stringify(
      generatedProxyCas.length === 0 ? configured : [...new Set([...configured, standard])],
    );
  // An empty list allows every name, so adding the aggregator's name would lock out the others.
  const allowsAnyName = proxyAuthorities.length > 0 && frontProxy.allowedNames.length === 0;
  return {
    'client-ca-file': clientCaBundle,
    'requestheader-client-ca-file': proxyCas.map(withFinalNewline).join(''),
    'requestheader-username-headers': withStandard(frontProxy.userHeaders, 'x-remote-user'),
    'requestheader-uid-headers': withStandard(frontProxy.uidHeaders, 'x-remote-uid'),
    'requestheader-group-headers': withStandard(frontProxy.groupHeaders, 'x-remote-group'),
    'requestheader-extra-headers-prefix': withStandard(frontProxy.extraPrefixes, 'x-remote-extra-'),
    'requestheader-allowed-names': allowsAnyName
      ? '[]'
      : withStandard(frontProxy.allowedNames, frontProxyClientName),
  };
}

/** PEM files may lack a final newline. */
const withFinalNewline = (pem: string): string => (pem.endsWith('\n') ? pem : `${pem}\n`);
