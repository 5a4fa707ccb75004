// Reads the token, CA and certificate files that flags name. An invalid file causes a UsageError.
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { findPemLayoutError, parsePrivateKey } from '../../../apiserver/pki/pem-file.ts';
import { parsePemCertificates } from '../../../apiserver/auth/authentication/certificate-chain.ts';
import {
  parseTokenFile,
  StaticTokenAuthenticator,
} from '../../../apiserver/auth/authentication/bearer-token.ts';
import { UsageError, type Config } from '../../flags/config.ts';
import type { KeyPairFiles } from '../../flags/proxy-flags.ts';
import { readFlagFile } from '../flag-files.ts';

/** The current contents of the files. rotation.ts reloads CAs and certificates when they change. */
export interface Credentials {
  /** The tokens from --token-auth-file. */
  readonly tokens: readonly StaticTokenAuthenticator[];
  /** The PEM bundle from --client-ca-file. */
  readonly clientAuthorities: readonly string[];
  /** The PEM bundle from --requestheader-client-ca-file. */
  readonly proxyAuthorities: readonly string[];
  /** The key pair from --tls-cert-file or --cert-dir. */
  readonly serving: KeyPair | undefined;
  /** The key pair from --kubelet-client-certificate. */
  readonly kubeletClient: KeyPair | undefined;
  /** The PEM bundle from --kubelet-certificate-authority. */
  readonly kubeletCa: string | undefined;
  /** The key pair from --proxy-client-cert-file. */
  readonly proxyClient: KeyPair | undefined;
  /** The generated front-proxy CAs of all servers. Only extension API servers trust them. */
  readonly generatedProxyCas: readonly string[];
}

export type MutableCredentials = { -readonly [Name in keyof Credentials]: Credentials[Name] };

export async function readCredentials(config: Config): Promise<MutableCredentials> {
  const { tokenFile, clientCaFile, frontProxy, kubelet, aggregation } = config;
  const servingFiles = servingFilesOf(config);
  const [tokens, clientCa, proxyCa, certificate, key] = await Promise.all([
    tokenFile === undefined
      ? []
      : readFlagFile('token-auth-file', tokenFile, (text) => [
          new StaticTokenAuthenticator(parseTokenFile(text)),
        ]),
    clientCaFile === undefined
      ? undefined
      : readFlagFile('client-ca-file', clientCaFile, checkCertificate),
    frontProxy.caFile &&
      readFlagFile('requestheader-client-ca-file', frontProxy.caFile, checkCertificate),
    servingFiles &&
      readFlagFile(servingCertFlag(config), servingFiles.certificate, checkCertificate),
    servingFiles && readFlagFile(servingKeyFlag(config), servingFiles.key, checkKey),
  ]);
  return {
    tokens,
    clientAuthorities: clientCa === undefined ? [] : [clientCa],
    proxyAuthorities: proxyCa === undefined ? [] : [proxyCa],
    serving: certificate === undefined || key === undefined ? undefined : { certificate, key },
    generatedProxyCas: [],
    kubeletClient: kubelet.clientFiles && (await readKeyPair(kubelet.clientFiles)),
    kubeletCa:
      kubelet.caFile &&
      (await readFlagFile('kubelet-certificate-authority', kubelet.caFile, checkCertificate)),
    proxyClient: aggregation?.clientFiles && (await readKeyPair(aggregation.clientFiles)),
  };
}

/** @throws UsageError if a file is invalid or the key does not match. */
export async function readKeyPair(
  { certificate, key }: KeyPairFiles,
  read?: ReadText,
): Promise<KeyPair> {
  const pem = await readFlagFile(certificate.flag, certificate.path, checkCertificate, read);
  return readFlagFile(key.flag, key.path, (text) => parseKeyPair([pem, text]), read);
}

export function checkKey(pem: string): string {
  parsePrivateKey(pem);
  return pem;
}

/** Throws if the key does not match, which happens while only one file has been replaced. */
export function parseKeyPair([certificate = '', key = '']: readonly string[]): KeyPair {
  if (!new X509Certificate(checkCertificate(certificate)).checkPrivateKey(parsePrivateKey(key)))
    throw new Error('the private key does not match the certificate');
  // OpenSSL also rejects a weak key, which must not replace one that works.
  createSecureContext({ cert: certificate, key, ca: [] });
  return { certificate, key };
}

/**
 * Rejects a CA that is in both PEM bundles. Without --requestheader-allowed-names, any user with a
 * certificate from that CA could act as a front proxy and assume any identity.
 */
export function assertDistinctProxyCas(
  proxies: readonly string[],
  clients: readonly string[],
): void {
  const fingerprintsOf = (texts: readonly string[]): readonly string[] =>
    texts.flatMap(parsePemCertificates).map(({ fingerprint256 }) => fingerprint256);
  const clientFingerprints = new Set(fingerprintsOf(clients));
  if (fingerprintsOf(proxies).some((fingerprint) => clientFingerprints.has(fingerprint)))
    throw new UsageError(
      '--requestheader-client-ca-file: this CA also signs user certificates; set --requestheader-allowed-names to the common names of your proxies',
    );
}

type ServingFiles = Config['certDirFiles'];

export const servingFilesOf = ({ servingFiles, certDirFiles }: Config): ServingFiles =>
  servingFiles ?? ifBothExist(certDirFiles);

function ifBothExist(files: ServingFiles): ServingFiles {
  return files && existsSync(files.certificate) && existsSync(files.key) ? files : undefined;
}

export const servingCertFlag = ({ servingFiles }: Config): string =>
  servingFiles === undefined ? 'cert-dir' : 'tls-cert-file';

const servingKeyFlag = ({ servingFiles }: Config): string =>
  servingFiles === undefined ? 'cert-dir' : 'tls-private-key-file';

/**
 * Throws unless every certificate in the bundle parses, because the clients of an unparsable CA
 * could not be identified.
 */
export function checkCertificate(pem: string): string {
  const layoutError = findPemLayoutError(pem);
  if (layoutError !== undefined) throw new Error(`no PEM certificate in it: ${layoutError}`);
  let count: number;
  try {
    count = parsePemCertificates(pem).length;
  } catch (cause) {
    throw new Error('a certificate in it cannot be read', { cause });
  }
  if (count === 0) throw new Error('no PEM certificate in it');
  // Windows PowerShell writes and appends UTF-16, so a bundle can mix that with ASCII in either order.
  // Without their NULs, the UTF-16 bytes of the decoded text spell both parts.
  const ascii = Buffer.from(pem, 'utf16le').toString('latin1').replaceAll('\0', '');
  const begunCount = ascii.match(/^-----BEGIN CERTIFICATE-----/gm)?.length ?? 0;
  if (begunCount > count)
    throw new Error('a certificate in it is incomplete, or has another text encoding');
  return pem;
}
