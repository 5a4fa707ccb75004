// What the store's TLS listeners are given: files named by flags, or a certificate made here. Texts are PEM. A file that
// cannot be used is a UsageError naming its flag.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { KeyPair } from '../../pki/certificates.js';
import { isUnspecified } from '../../pki/serving-sans.js';
import { openSelfSigned, type SelfSignedRequest } from '../../pki/self-signed.js';
import { UsageError } from '../../flags/config.js';
import type { TlsFiles } from '../../flags/member-config.js';
import { hostAndPort, isSecure, isSocketFile } from '../../flags/parser/url-parsers.js';
import { systemTimeMs, type TlsRules } from '../../../store/index.js';
import { readNamed, readNamedText } from '../flag-files.js';
import { checkCertificate } from './credential-files.js';
import { readTlsRules } from './peer-verification.js';

export interface ListenerTls extends KeyPair {
  /** Authorities of the other side's certificates; undefined: none is asked for, and as a client any server is believed. */
  readonly trusted: string | undefined;
  /** Who comes must present a certificate of `trusted`. */
  readonly requiresClientCert: boolean;
  readonly rules: TlsRules;
}

export interface TlsRequest {
  readonly whose: 'client' | 'peer';
  readonly files: TlsFiles;
  readonly listenUrls: readonly string[];
  /** Where a certificate made here is kept; undefined: nowhere. */
  readonly directory: string | undefined;
}

/** Undefined: no listener speaks TLS. A certificate that is given goes before one that is made. */
export async function readListenerTls(request: TlsRequest): Promise<ListenerTls | undefined> {
  const { whose, files, listenUrls } = request;
  if (!listenUrls.some(isSecure)) return undefined;
  const prefix = whose === 'peer' ? 'peer-' : '';
  const trusted =
    files.trusted && (await readNamed(`${prefix}trusted-ca-file`, files.trusted, checkCertificate));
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
  // As etcd: an authority that is given is one that is asked for.
  const rules = files.limits && readTlsRules(files.limits, crlFlags[whose]);
  return { ...pair, trusted, requiresClientCert: trusted !== undefined, rules: rules ?? {} };
}

const selfSignedPaths = (directory: string | undefined): SelfSignedRequest['paths'] =>
  directory === undefined
    ? undefined
    : { certificate: join(directory, 'cert.pem'), key: join(directory, 'key.pem') };

const crlFlags = { client: 'client-crl-file', peer: 'peer-crl-file' } as const;

/** Of --PREFIXcert-file and --PREFIXkey-file. Error: UsageError. */
export async function readKeyPair(
  prefix: string,
  certificate: string,
  key: string,
): Promise<KeyPair> {
  const [certificatePem, keyPem] = await Promise.all([
    readNamed(`${prefix}cert-file`, certificate, checkCertificate),
    readNamedText(`${prefix}key-file`, key),
  ]);
  let isPair: boolean;
  try {
    isPair = new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
  } catch {
    throw new UsageError(`--${prefix}key-file ${key}: no PEM key in it`);
  }
  if (!isPair) {
    throw new UsageError(`--${prefix}key-file ${key}: not the key of --${prefix}cert-file`);
  }
  return { certificate: certificatePem, key: keyPem };
}

/** What a made certificate is good for: the hosts listened on, and this machine. */
function hostsOf(listenUrls: readonly string[]): string[] {
  const named = listenUrls
    .filter((url) => !isSocketFile(url))
    .map((url) => hostAndPort(url).host)
    .filter((host) => !isUnspecified(host));
  const machine = hostname();
  const own = /^[A-Za-z0-9.-]+$/.test(machine) ? [machine.toLowerCase()] : [];
  return [...new Set([...named, 'localhost', '127.0.0.1', '::1', ...own])];
}
