// Loads or generates the PEM material for the store's TLS listeners. An invalid file causes a
// UsageError that names its flag.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { rejectUsersAndKubelets } from '../../../apiserver/pki/member-certificate.ts';
import { readPair } from '../../../apiserver/pki/pki.ts';
import { isUnspecified, machineSans } from '../../../apiserver/pki/serving-sans.ts';
import { openSelfSigned, type SelfSignedOptions } from '../../../apiserver/pki/self-signed.ts';
import { UsageError } from '../../flags/config.ts';
import type { TlsFiles } from '../../flags/member-config.ts';
import { hostAndPort, isSecure, isSocketFile } from '../../flags/parser/url-parsers.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import type { TlsRules } from '../../../runtime/net/listen.ts';
import { flagFileError, readFlagFile } from '../flag-files.ts';
import { checkCertificate, checkKey } from './credential-files.ts';
import { readTlsRules } from './peer-verification.ts';
import type { ListenerTls as StoreListenerTls } from '../../../runtime/net/listen.ts';

export interface ListenerTls extends KeyPair {
  /**
   * The CA bundle that verifies the remote side. If undefined, no client certificate is requested.
   */
  readonly trusted: string | undefined;
  /** Whether clients must present a certificate signed by a CA in `trusted`. */
  readonly requiresClientCert: boolean;
  readonly rules: TlsRules;
}

export interface TlsRequest {
  readonly listenerType: 'client' | 'peer';
  readonly files: TlsFiles;
  readonly listenUrls: readonly string[];
  /** The directory for a generated certificate. If undefined, it is not persisted. */
  readonly directory: string | undefined;
  /** The data directory whose CA signs the CSRs of users and kubelets. */
  readonly dataDir?: string | undefined;
}

/**
 * Returns undefined if no listener uses TLS. A provided certificate takes precedence over a
 * generated one.
 */
export async function readListenerTls(request: TlsRequest): Promise<ListenerTls | undefined> {
  const { listenerType, files, listenUrls } = request;
  if (!listenUrls.some(isSecure)) return undefined;
  const prefix = listenerType === 'peer' ? 'peer-' : '';
  const trusted =
    files.trusted &&
    (await readFlagFile(`${prefix}trusted-ca-file`, files.trusted, checkCertificate));
  if (files.clientCertAuth && trusted === undefined) {
    throw new UsageError(`--${prefix}client-cert-auth needs --${prefix}trusted-ca-file`);
  }
  const { certificate, key } = files;
  const pair =
    certificate === undefined || key === undefined
      ? await openSelfSigned({
          commonName: 'etcd',
          hosts: hostsOf(listenUrls),
          nowMs: systemTimeMs(),
          paths: selfSignedPaths(request.directory),
        })
      : await readKeyPair(prefix, certificate, key);
  // Only `frontdesk etcd` has limits, and it signs no CSRs.
  const rules = files.limits
    ? readTlsRules(files.limits, crlFlags[listenerType])
    : await readClusterRules(request.dataDir);
  // As in etcd, setting a trusted CA implies that client certificates are required.
  return { ...pair, trusted, requiresClientCert: trusted !== undefined, rules };
}

async function readClusterRules(dataDir: string | undefined): Promise<TlsRules> {
  const pair =
    dataDir && (await readPair(join(dataDir, 'pki/ca.crt'), join(dataDir, 'pki/ca.key')));
  const ownCa = pair ? new X509Certificate(pair.certificate) : undefined;
  return { checkCertificate: (certificate) => rejectUsersAndKubelets(certificate, ownCa) };
}

const selfSignedPaths = (directory: string | undefined): SelfSignedOptions['paths'] =>
  directory === undefined
    ? undefined
    : { certificate: join(directory, 'cert.pem'), key: join(directory, 'key.pem') };

const crlFlags = { client: 'client-crl-file', peer: 'peer-crl-file' } as const;

/**
 * Reads the files of `--<prefix>cert-file` and `--<prefix>key-file`.
 * @throws UsageError if a file is invalid or the key does not match.
 */
export async function readKeyPair(
  prefix: string,
  certificate: string,
  key: string,
): Promise<KeyPair> {
  const [certificatePem, keyPem] = await Promise.all([
    readFlagFile(`${prefix}cert-file`, certificate, checkCertificate),
    readFlagFile(`${prefix}key-file`, key, checkKey),
  ]);
  if (!new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem))) {
    throw new UsageError(`--${prefix}key-file ${key}: not the key of --${prefix}cert-file`);
  }
  try {
    // OpenSSL also rejects a weak key or a truncated chain, which must not reach a running listener.
    createSecureContext({ cert: certificatePem, key: keyPem });
  } catch (error) {
    throw flagFileError(`${prefix}cert-file`, certificate, error);
  }
  return { certificate: certificatePem, key: keyPem };
}

/** Returns the SANs of a generated certificate: the listen hosts and this machine's names. */
function hostsOf(listenUrls: readonly string[]): string[] {
  const listenHosts = listenUrls
    .filter((url) => !isSocketFile(url))
    .map((url) => hostAndPort(url).host)
    .filter((host) => !isUnspecified(host));
  return [...new Set([...listenHosts, 'localhost', '127.0.0.1', '::1', ...machineSans()])];
}

/** Converts the material to the format of the store's listeners. */
export const tlsMaterial = (tls: ListenerTls): StoreListenerTls => ({
  ...tls.rules,
  cert: Buffer.from(tls.certificate),
  key: Buffer.from(tls.key),
  ...(tls.trusted === undefined ? {} : { trustedCa: Buffer.from(tls.trusted) }),
  clientCertAuth: tls.requiresClientCert,
});
