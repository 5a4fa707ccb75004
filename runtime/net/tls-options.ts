// The TLS options of every client and server in the program.
//
// Go treats each certificate in a CA bundle as a trust anchor, while OpenSSL by default insists on
// a self-signed root. These options follow Go. A bundle that holds only an intermediate CA trusts
// what that CA issued, and nothing issued by its root or by a sibling.
import { constants } from 'node:crypto';
import { isIP } from 'node:net';
import {
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type SecureVersion,
  type Server,
} from 'node:tls';
import { readSystemRoots, systemRootLocations } from './system-roots.ts';
import { keyExchangeGroups } from './tls-groups.ts';

type Pem = string | Uint8Array;

export interface TlsSettings {
  /** The CA bundles that verify the other side. A client's default is the system's root CAs. */
  readonly ca?: Pem | readonly string[] | undefined;
  readonly cert?: Pem | undefined;
  readonly key?: Pem | undefined;
  /** OpenSSL's names of TLS 1.2 cipher suites, separated by colons. */
  readonly ciphers?: string | undefined;
  readonly minVersion?: SecureVersion | undefined;
  readonly maxVersion?: SecureVersion | undefined;
}

/** Parsing the system's roots takes about 100 ms, so the contexts that hold them are shared. */
const systemContexts = new Map<string, SecureContext>();
const maxSystemContexts = 16;

/**
 * Returns options for `tls.connect` and `https.Agent`. A client that verifies nothing passes an
 * empty list as `ca`.
 * @throws If the key is invalid or does not match the certificate.
 */
export function clientTlsOptions(settings: TlsSettings = {}): { secureContext: SecureContext } {
  const options = contextOptions(settings);
  if (settings.ca !== undefined) return { secureContext: createSecureContext(options) };
  const locations = systemRootLocations();
  const id = JSON.stringify([locations, options]);
  const secureContext =
    systemContexts.get(id) ??
    createSecureContext(contextOptions({ ...settings, ca: readSystemRoots(locations) }));
  if (systemContexts.size === maxSystemContexts) systemContexts.clear();
  systemContexts.set(id, secureContext);
  return { secureContext };
}

function contextOptions(settings: TlsSettings): SecureContextOptions {
  const { ca, cert, key, ciphers, minVersion, maxVersion } = settings;
  return {
    // Without a bundle, the flag would only make Node.js copy its root store.
    ...(ca !== undefined && {
      ca: typeof ca === 'string' || ca instanceof Uint8Array ? toBuffer(ca) : [...ca],
      allowPartialTrustChain: true,
    }),
    ...(cert !== undefined && { cert: toBuffer(cert) }),
    ...(key !== undefined && { key: toBuffer(key) }),
    ...(ciphers !== undefined && { ciphers }),
    ...(minVersion !== undefined && { minVersion }),
    ...(maxVersion !== undefined && { maxVersion }),
  };
}

/** Returns options for a TLS server. Call `trustIntermediateCas` after applying them. */
export const serverTlsOptions = (settings: TlsSettings): SecureContextOptions => ({
  ...contextOptions(settings),
  ecdhCurve: keyExchangeGroups(),
  // A resumed session lacks the intermediate CAs that the client presented, and authentication
  // and revocation checks need them. During a renegotiation, which Go refuses too, a socket shows a
  // new certificate before the client has proved that it has the key.
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
});

interface ServerInternals {
  readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } };
}

/**
 * Applies `allowPartialTrustChain`, which `tls.Server` drops from its options.
 * Call it after `createServer` and after each `setSecureContext`. If Node.js renames these
 * internals, the server falls back to requiring a root CA, so it never trusts too much.
 */
export function trustIntermediateCas(server: Server): void {
  // Safe because every step of the path is optional.
  (server as ServerInternals)._sharedCreds?.context?.setAllowPartialTrustChain?.();
}

/** Returns the SNI name for a host, or '' for an IP address, which RFC 6066 does not allow. */
export const serverNameOf = (host: string): string => (isIP(host) === 0 ? host : '');

// The type checker cannot choose an overload of Buffer.from for a union.
const toBuffer = (pem: Pem): Buffer =>
  typeof pem === 'string' ? Buffer.from(pem, 'utf8') : Buffer.from(pem);
