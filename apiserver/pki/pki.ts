// Manages the server's CA, serving certificate and admin certificate. They are generated on first
// start and stored in <data-dir>/pki with mode 0600. A certificate is reissued when it nears expiry
// or lacks a required SAN.
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isRecord } from '../../runtime/fields.js';
import { dayMs } from '../../runtime/time-units.js';
import { mastersGroup } from '../apimachinery/user-info.js';
import { ensureDirectory } from '../../store/index.js';
import type { CertificateTemplate, KeyPair, Subject, Validity } from './certificates.js';
import { isIpSan } from './serving-sans.js';
import { loadOnDemand } from '../../runtime/file-descriptors.js';

const loadCertificates = loadOnDemand(() => import('./certificates.js'));

export interface Pki {
  /** The CA certificate that clients trust, in PEM. */
  readonly authority: string;
  readonly serving: KeyPair;
  /** The admin client certificate (CN=kubernetes-admin, O=system:masters). */
  readonly admin: KeyPair;
  /** The CA's private key in PEM, for signing further client certificates. */
  readonly authorityKey: string;
}

export interface PkiOptions {
  /** If undefined, nothing is read or stored, as for an in-memory server. */
  readonly directory: string | undefined;
  /** If false, existing certificates are used but new ones are not stored. */
  readonly persists: boolean;
  /** The DNS names and IP addresses that the serving certificate must cover. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /**
   * The PKI in use. Its leaf certificates are renewed near expiry, but its CA is kept, because
   * clients trust it.
   */
  readonly current?: Pki;
}

const caValidityDays = 3650;
export const leafValidityDays = 365;
const renewBeforeMs = 30 * dayMs;
/** Certificates are backdated, because client clocks may be behind. */
const backdateMs = 3600 * 1000;
export const caCommonName = 'frontdesk-ca';
export const frontProxyCaName = 'frontdesk-front-proxy-ca';
export const frontProxyClientName = 'front-proxy-client';
export const adminName = 'kubernetes-admin';

export async function openPki(options: PkiOptions): Promise<Pki> {
  const { hosts, nowMs } = options;
  const [oldCa, oldServing, oldAdmin] = await findPairs(options);
  const keepsCa = oldCa && (options.current !== undefined || isFresh(oldCa, nowMs));
  const ca = keepsCa ? oldCa : undefined;
  const ifUsable = (pair: KeyPair | undefined): KeyPair | undefined =>
    pair && ca && isFresh(pair, nowMs) && isIssuedBy(pair, ca) ? pair : undefined;
  const serving = ifUsable(oldServing);
  const admin = ifUsable(oldAdmin);
  if (ca && serving && admin && coversHosts(serving, hosts)) {
    return toPki({ authority: ca, serving, admin });
  }
  const { directory } = options;
  // The two files may have been copied from different servers. No client would accept what they sign.
  if (ca && directory !== undefined && !hasMatchingKey(ca))
    throw new Error(
      `${join(directory, 'ca.key')} is not the key of ${join(directory, 'ca.crt')}; ` +
        'copy both from the same server, or remove them to generate a new CA',
    );
  const pairs = await generateMissing(
    ca,
    serving && coversHosts(serving, hosts) ? serving : undefined,
    admin,
    options,
  );
  if (directory !== undefined && options.persists) {
    ensureDirectory(directory);
    await Promise.all([
      writeNamedPair(directory, 'ca', pairs.authority),
      writeNamedPair(directory, 'apiserver', pairs.serving),
      writeNamedPair(directory, 'admin', pairs.admin),
    ]);
  }
  return toPki(pairs);
}

async function findPairs({ directory, current }: PkiOptions): Promise<(KeyPair | undefined)[]> {
  if (current)
    return [
      { certificate: current.authority, key: current.authorityKey },
      current.serving,
      current.admin,
    ];
  if (directory === undefined) return [];
  return Promise.all(['ca', 'apiserver', 'admin'].map((name) => readNamedPair(directory, name)));
}

interface KeyPairs {
  readonly authority: KeyPair;
  readonly serving: KeyPair;
  readonly admin: KeyPair;
}

const toPki = ({ authority, serving, admin }: KeyPairs): Pki => ({
  authority: authority.certificate,
  authorityKey: authority.key,
  serving,
  admin,
});

/**
 * Issues a client certificate from the server's CA. The common name is the user, and each
 * organization is a group.
 */
export async function issueClientCertificate(
  { authority, authorityKey }: Pki,
  subject: Subject,
  nowMs: number,
): Promise<KeyPair> {
  const { createClientCertificate } = await loadCertificates();
  const issuer = { certificate: authority, key: authorityKey };
  return createClientCertificate(issuer, caCommonName, subject, validity(nowMs, leafValidityDays));
}

/** Loads or generates a further CA. Without a directory, it is not stored. */
export async function openCa(
  directory: string | undefined,
  fileName: string,
  commonName: string,
  nowMs: number,
): Promise<KeyPair> {
  const stored = directory === undefined ? undefined : await readNamedPair(directory, fileName);
  if (stored && isFresh(stored, nowMs)) return stored;
  const ca = (await loadCertificates()).createCa(commonName, validity(nowMs, caValidityDays));
  if (directory !== undefined) await writeNamedPair(directory, fileName, ca);
  return ca;
}

export type CsrSigner = (template: CertificateTemplate) => Promise<string>;

/** Returns a function that signs CSRs with the server's CA. */
export function createCsrSigner({ authority, authorityKey }: Pki): CsrSigner {
  const pair = { certificate: authority, key: authorityKey };
  return async (template) => {
    const { signCsr } = await loadCertificates();
    return signCsr(pair, caCommonName, template);
  };
}

async function generateMissing(
  oldCa: KeyPair | undefined,
  oldServing: KeyPair | undefined,
  oldAdmin: KeyPair | undefined,
  { hosts, nowMs }: PkiOptions,
): Promise<KeyPairs> {
  const { createCa, createClientCertificate, createServerCertificate } = await loadCertificates();
  const ca = oldCa ?? createCa(caCommonName, validity(nowMs, caValidityDays));
  const leafValidity = validity(nowMs, leafValidityDays);
  const serving =
    oldServing ?? createServerCertificate(ca, caCommonName, 'kube-apiserver', hosts, leafValidity);
  const subject = { commonName: adminName, organizations: [mastersGroup] };
  const admin = oldAdmin ?? createClientCertificate(ca, caCommonName, subject, leafValidity);
  return { authority: ca, serving, admin };
}

export const validity = (nowMs: number, days: number): Validity => ({
  notBeforeMs: nowMs - backdateMs,
  notAfterMs: nowMs + days * dayMs,
});

export function isFresh(pair: Pick<KeyPair, 'certificate'>, nowMs: number): boolean {
  const { validFrom, validTo } = new X509Certificate(pair.certificate);
  return Date.parse(validFrom) <= nowMs && Date.parse(validTo) - renewBeforeMs > nowMs;
}

const hasMatchingKey = ({ certificate, key }: KeyPair): boolean =>
  new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));

function isIssuedBy(pair: KeyPair, ca: KeyPair): boolean {
  const { publicKey } = new X509Certificate(ca.certificate);
  return new X509Certificate(pair.certificate).verify(publicKey);
}

export function coversHosts(pair: KeyPair, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(pair.certificate);
  return hosts.every((host) =>
    isIpSan(host)
      ? certificate.checkIP(host) !== undefined
      : certificate.checkHost(host) !== undefined,
  );
}

const readNamedPair = (directory: string, name: string): Promise<KeyPair | undefined> =>
  readPair(join(directory, `${name}.crt`), join(directory, `${name}.key`));

/** Returns undefined if either file is missing. */
export async function readPair(
  certificatePath: string,
  keyPath: string,
): Promise<KeyPair | undefined> {
  const [certificate, key] = await Promise.all([
    readFileIfExists(certificatePath),
    readFileIfExists(keyPath),
  ]);
  if (certificate === undefined || key === undefined) return undefined;
  try {
    new X509Certificate(certificate);
    createPrivateKey(key);
  } catch (cause) {
    throw new Error(
      `${certificatePath} and ${keyPath} are not a valid certificate and key; remove them to generate new ones`,
      { cause },
    );
  }
  return { certificate, key };
}

/** Returns undefined if the file does not exist. */
export async function readFileIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isRecord(error) && error['code'] === 'ENOENT') return undefined;
    throw error;
  }
}

async function writeNamedPair(directory: string, name: string, pair: KeyPair): Promise<void> {
  await Promise.all([
    writePrivate(join(directory, `${name}.crt`), pair.certificate),
    writePrivate(join(directory, `${name}.key`), pair.key),
  ]);
}

/** Atomically writes a file that only its owner can read. */
export async function writePrivate(path: string, content: string): Promise<void> {
  // Use a unique temporary name, because servers that start together may write the same file.
  const temporaryPath = `${path}.${randomUUID()}.new`;
  try {
    await writeFile(temporaryPath, content, { mode: 0o600 });
    await rename(temporaryPath, path);
  } catch (error) {
    await rm(temporaryPath, { force: true });
    throw error;
  }
}
