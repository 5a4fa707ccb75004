// Translates Go's TLS cipher suite names to OpenSSL's. As in Go, TLS 1.3 suites are not
// configurable, so their names are accepted and ignored.
import { list } from './parser/value-parsers.ts';

const suites = new Set(
  `TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256 TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305 TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 TLS_RSA_WITH_AES_128_CBC_SHA
  TLS_RSA_WITH_AES_256_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA256 TLS_RSA_WITH_AES_128_GCM_SHA256
  TLS_RSA_WITH_AES_256_GCM_SHA384`.split(/\s+/),
);
const tls13Suites = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
];
const removedSuites = /_(RC4_128|3DES_EDE_CBC)_SHA$/;

/** Parses a comma-separated list of Go names and returns the OpenSSL names. */
export function cipherSuites(value: string): readonly string[] {
  return list(value).flatMap((name) => {
    if (tls13Suites.includes(name)) return [];
    if (removedSuites.test(name))
      throw new Error(`${name} is insecure and no longer supported by OpenSSL`);
    if (!suites.has(name)) throw new Error(`unexpected TLS cipher suite ${JSON.stringify(name)}`);
    return [openSslName(name)];
  });
}

/** TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 -> ECDHE-RSA-AES128-SHA256 */
const openSslName = (name: string): string =>
  name
    .replace(/^TLS_(RSA_WITH_)?/, '')
    .replace(/_WITH|_CBC|(?<=POLY1305)_SHA256/g, '')
    .replace('AES_', 'AES')
    .replaceAll('_', '-');
