// What the files named by flags say about who may come in. A file that cannot be used is a UsageError.
import { existsSync } from 'node:fs';
import type { KeyPair } from '../../pki/certificates.js';
import { certificatesOf } from '../../auth/authentication/certificate-chain.js';
import { parseTokenFile, StaticTokens } from '../../auth/authentication/bearer-token.js';
import { UsageError, type Config } from '../../flags/config.js';
import { readNamed, readNamedText } from '../flag-files.js';

/** As they are now: files that change are read again (rotation.ts). */
export interface Credentials {
  /** Of --token-auth-file. */
  readonly tokens: readonly StaticTokens[];
  /** PEM of --client-ca-file. */
  readonly clientAuthorities: readonly string[];
  /** PEM of --requestheader-client-ca-file. */
  readonly proxyAuthorities: readonly string[];
  /** Of --tls-cert-file or --cert-dir. */
  readonly serving: KeyPair | undefined;
}

export type RenewedCredentials = { -readonly [Name in keyof Credentials]: Credentials[Name] };

export async function readCredentials(config: Config): Promise<RenewedCredentials> {
  const { tokenFile, clientCaFile, frontProxy } = config;
  const servingFiles = servingFilesOf(config);
  const [tokens, clientCa, proxyCa, certificate, key] = await Promise.all([
    tokenFile === undefined
      ? []
      : readNamed('token-auth-file', tokenFile, (text) => [new StaticTokens(parseTokenFile(text))]),
    clientCaFile === undefined
      ? undefined
      : readNamed('client-ca-file', clientCaFile, checkCertificate),
    frontProxy.caFile &&
      readNamed('requestheader-client-ca-file', frontProxy.caFile, checkCertificate),
    servingFiles && readNamed(flagOf(config), servingFiles.certificate, checkCertificate),
    servingFiles && readNamedText(keyFlagOf(config), servingFiles.key),
  ]);
  return {
    tokens,
    clientAuthorities: clientCa === undefined ? [] : [clientCa],
    proxyAuthorities: proxyCa === undefined ? [] : [proxyCa],
    serving: certificate === undefined || key === undefined ? undefined : { certificate, key },
  };
}

/** Where any name will do, whoever has a certificate of an authority of both could speak for everybody. Texts are PEM. */
export function refuseClientsAsProxies(
  proxies: readonly string[],
  clients: readonly string[],
): void {
  const printsOf = (texts: readonly string[]): readonly string[] =>
    texts.flatMap(certificatesOf).map(({ fingerprint256 }) => fingerprint256);
  const known = new Set(printsOf(clients));
  if (printsOf(proxies).some((print) => known.has(print)))
    throw new UsageError(
      '--requestheader-client-ca-file: users have certificates of this authority, too; say with --requestheader-allowed-names which of them are proxies',
    );
}

type ServingFiles = Config['certDirFiles'];

export const servingFilesOf = ({ servingFiles, certDirFiles }: Config): ServingFiles =>
  servingFiles ?? ifThere(certDirFiles);

function ifThere(files: ServingFiles): ServingFiles {
  return files && existsSync(files.certificate) && existsSync(files.key) ? files : undefined;
}

export const flagOf = ({ servingFiles }: Config): string =>
  servingFiles === undefined ? 'cert-dir' : 'tls-cert-file';

const keyFlagOf = ({ servingFiles }: Config): string =>
  servingFiles === undefined ? 'cert-dir' : 'tls-private-key-file';

/** Throws an Error unless all in it can be read: of an authority that cannot be, nobody would know whose certificates it gave. */
export function checkCertificate(pem: string): string {
  try {
    if (certificatesOf(pem).length > 0) return pem;
  } catch (cause) {
    throw new Error('a certificate in it cannot be read', { cause });
  }
  throw new Error('no PEM certificate in it');
}
