// Manages the server's CA, serving certificate and admin certificate. They are generated on first
// start and stored in <data-dir>/pki with mode 0600. A certificate is reissued when it nears expiry
// or its SANs change. It keeps its key, because the clock that calls for the renewal may be wrong.
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  randomUUID,
  sign,
  verify,
  X509Certificate,
} from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isRecord } from '../../runtime/options/fields.ts';
import { dayMs } from '../../runtime/time/time-units.ts';
import { pemBlocks } from '../apimachinery/pem.ts';
import { decodeText } from '../apimachinery/text-encoding.ts';
import { mastersGroup } from '../apimachinery/user-info.ts';
import { ensureDirectory } from '../../store/index.ts';
import type { CertificateTemplate, KeyPair, Subject, Validity } from './certificates.ts';
import { isEncryptedKey } from './pem-file.ts';
import { isIpSan } from './serving-sans.ts';
import { loadOnDemand } from '../../runtime/process/file-descriptors.ts';
import { syncPath } from '../../runtime/files/sync-path.ts';

const loadCertificates = loadOnDemand(() => import('./certificates.ts'));

export interface Pki {
  /** The CA certificate that clients trust, in PEM. */
  readonly authority: string;
  /**
   * The CAs above a supplied intermediate CA, in PEM. Some clients need them to verify the server,
   * but the server never trusts them.
   */
  readonly authorityIssuers: string;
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
  /** True if the flags name a serving certificate, so that the CA need not permit `hosts`. */
  readonly hasOtherServingCertificate?: boolean;
  readonly nowMs: number;
  /**
   * The PKI in use. Its leaf certificates are renewed near expiry, but not its CA certificate, which
   * has been published.
   */
  readonly current?: Pki;
}

const caValidityDays = 3650;
export const leafValidityDays = 365;
export const renewBeforeMs = 30 * dayMs;
/** Certificates are backdated, because client clocks may be behind. */
const backdateMs = 3600 * 1000;
export const caCommonName = 'frontdesk-ca';
export const frontProxyCaName = 'frontdesk-front-proxy-ca';
export const frontProxyClientName = 'front-proxy-client';
export const adminName = 'kubernetes-admin';

export async function openPki(options: PkiOptions): Promise<Pki> {
  const { directory, hosts, nowMs, current } = options;
  const ca = current
    ? {
        certificate: current.authority,
        key: current.authorityKey,
        issuers: current.authorityIssuers,
      }
    : await openClusterCa(options);
  const openLeaf = async (
    fileName: string,
    inUse: KeyPair | undefined,
    requiredHosts: readonly string[],
    issue: (key: string | undefined) => Promise<KeyPair>,
  ): Promise<KeyPair> => {
    const stored = inUse ?? (await readNamedPair(directory, fileName));
    // An operator replaces the CA after a compromise, so the keys that it certified are not kept.
    const old = stored && isIssuedBy(stored, ca) ? stored : undefined;
    const hasOutdatedNames =
      old && countHosts(old) > requiredHosts.length && isGeneratedCa(ca, caCommonName);
    if (old && isUsable(old, requiredHosts, nowMs) && !hasOutdatedNames) return old;
    const issued = await issue(old?.key);
    await saveNamedPair(options, fileName, issued);
    return issued;
  };
  const period = validity(nowMs, leafValidityDays);
  const [serving, admin] = await Promise.all([
    openLeaf('apiserver', current?.serving, hosts, async (key) => {
      const { createServerCertificate } = await loadCertificates();
      return createServerCertificate(ca, 'kube-apiserver', hosts, { ...period, key });
    }),
    openLeaf('admin', current?.admin, [], async (key) => {
      const { createClientCertificate } = await loadCertificates();
      const subject = { commonName: adminName, organizations: [mastersGroup] };
      return createClientCertificate(ca, subject, period, key);
    }),
  ]);
  return {
    authority: ca.certificate,
    authorityKey: ca.key,
    authorityIssuers: ca.issuers ?? '',
    serving,
    admin,
  };
}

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
  return createClientCertificate(issuer, subject, validity(nowMs, leafValidityDays));
}

interface Ca extends KeyPair {
  /** The certificates that follow a supplied CA's own in its file. */
  readonly issuers?: string;
}

/** Loads a CA, and generates or extends it if necessary. */
export async function openCa(
  options: Pick<PkiOptions, 'directory' | 'persists' | 'nowMs'>,
  fileName: string,
  commonName: string,
): Promise<Ca> {
  const { directory, nowMs } = options;
  const stored = await readNamedPair(directory, fileName);
  if (stored && directory !== undefined) {
    checkCaKey(stored, join(directory, fileName));
    if (!isGeneratedCa(stored, commonName)) return separateIssuers(stored);
    if (isFresh(stored, nowMs)) return stored;
  }
  // The key is kept even if its certificate is missing.
  const key = directory && (await readFileIfExists(join(directory, `${fileName}.key`)));
  if (directory !== undefined && key === undefined)
    await rejectSuppliedCaWithoutKey(join(directory, fileName), commonName);
  const period = extendValidity(stored, validity(nowMs, caValidityDays));
  const ca = (await loadCertificates()).createCa(commonName, period, key);
  await saveNamedPair(options, fileName, ca);
  return ca;
}

/** Deleting the key replaces a generated CA, but the key of a supplied one may only be misnamed. */
async function rejectSuppliedCaWithoutKey(basePath: string, commonName: string): Promise<void> {
  const certificate = await readFileIfExists(`${basePath}.crt`);
  if (certificate === undefined || certificatesIn(certificate).length === 0) return;
  if (isGeneratedCa({ certificate }, commonName)) return;
  throw new Error(
    `${basePath}.crt is a supplied CA, but ${basePath}.key does not exist. Put its key there, or move the certificate away to have a CA generated`,
  );
}

const certificatesIn = (pem: string): readonly string[] =>
  [...pemBlocks(pem)]
    .filter(({ label }) => label === 'CERTIFICATE')
    .map(({ text }) => `${text.trimEnd()}\n`);

/** Trusting the root in the file would admit the clients of all its other intermediate CAs. */
function separateIssuers({ certificate, key }: KeyPair): Ca {
  const [own = certificate, ...issuers] = certificatesIn(certificate);
  return { certificate: own, key, issuers: issuers.join('') };
}

/** @throws Error if the operator has supplied a CA whose certificates would not verify. */
async function openClusterCa(options: PkiOptions): Promise<Ca> {
  const { directory, hosts, hasOtherServingCertificate = false, nowMs } = options;
  const ca = await openCa(options, 'ca', caCommonName);
  if (directory === undefined || ca.issuers === undefined) return ca;
  const { findCaProblem } = await import('./supplied-ca.ts');
  const problem = await findCaProblem(ca, hasOtherServingCertificate ? [] : hosts, nowMs);
  if (problem === undefined) return ca;
  throw new Error(
    `${join(directory, 'ca.crt')} cannot be the server's CA: ${problem}. ` +
      'Supply another CA, or move ca.crt and ca.key away to have one generated',
  );
}

/**
 * Stores the CA of another member. The key comes last, because it is what makes a member keep its
 * CA: after an interruption, the directory has both files, or the member asks again.
 */
export async function saveReceivedCa(directory: string, ca: KeyPair): Promise<void> {
  if (!isMatching(ca)) throw new Error('the key of the received CA does not match its certificate');
  const certificatePath = join(directory, 'ca.crt');
  ensureDirectory(directory);
  await setAsideUnlessFor(ca.key, certificatePath);
  await writePrivate(certificatePath, ca.certificate, { flush: true });
  await writePrivate(join(directory, 'ca.key'), ca.key, { flush: true });
}

/** A CA that the operator has supplied is never changed, and never sent to another member. */
export function isGeneratedCa(
  { certificate }: Pick<KeyPair, 'certificate'>,
  commonName: string,
): boolean {
  const parsed = new X509Certificate(certificate);
  const { subject, issuer } = parsed;
  return subject === `CN=${commonName}` && issuer === subject && !hasAuthorityKeyId(parsed);
}

/**
 * Returns a period that includes that of `old`. A CA certificate with this period and the same key
 * and name verifies everything that `old` did, whichever of the two clocks was right.
 */
function extendValidity(old: KeyPair | undefined, period: Validity): Validity {
  if (old === undefined) return period;
  const { validFrom, validTo } = new X509Certificate(old.certificate);
  return {
    notBeforeMs: Math.min(Date.parse(validFrom), period.notBeforeMs),
    notAfterMs: Math.max(Date.parse(validTo), period.notAfterMs),
  };
}

export type CsrSigner = (template: CertificateTemplate) => Promise<string>;

/** Returns a function that signs CSRs with the server's current CA. */
export function createCsrSigner(pki: Pki): CsrSigner {
  return async (template) => {
    const { signCsr } = await loadCertificates();
    return signCsr({ certificate: pki.authority, key: pki.authorityKey }, template);
  };
}

export const validity = (nowMs: number, days: number): Validity => ({
  notBeforeMs: nowMs - backdateMs,
  notAfterMs: nowMs + days * dayMs,
});

/** Takes a certificate that frontdesk has generated, and so has backdated. */
export const issuedAtMs = (certificate: string): number =>
  Date.parse(new X509Certificate(certificate).validFrom) + backdateMs;

export function isFresh(pair: Pick<KeyPair, 'certificate'>, nowMs: number): boolean {
  const { validFrom, validTo } = new X509Certificate(pair.certificate);
  return Date.parse(validFrom) <= nowMs && Date.parse(validTo) - renewBeforeMs > nowMs;
}

const isMatching = ({ certificate, key }: KeyPair): boolean =>
  new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));

/** Returns false if a leaf certificate must be issued again for its key. */
export const isUsable = (pair: KeyPair, hosts: readonly string[], nowMs: number): boolean =>
  isMatching(pair) && isFresh(pair, nowMs) && coversHosts(pair, hosts);

/** Only the operator knows which file is right. An earlier key may be a compromised one. */
function checkCaKey(ca: KeyPair, basePath: string): void {
  if (isMatching(ca)) return;
  if (certificatesIn(ca.certificate).some((certificate) => isMatching({ ...ca, certificate })))
    throw new Error(
      `${basePath}.crt must start with the certificate of ${basePath}.key; move the other certificates behind it`,
    );
  const replacedPath = replacedPathOf(`${basePath}.crt`, ca.key);
  const remedy = existsSync(replacedPath)
    ? `it belongs to a CA that was replaced. To return to that CA, rename ${replacedPath} to ${basePath}.crt`
    : 'copy both from the same server or backup. If the key is the right one, remove only the certificate';
  throw new Error(`${basePath}.key is not the key of ${basePath}.crt; ${remedy}`);
}

function isIssuedBy(pair: KeyPair, ca: KeyPair): boolean {
  const issuer = new X509Certificate(ca.certificate);
  const leaf = new X509Certificate(pair.certificate);
  // A supplied CA can get another name or key identifier, and keep its key.
  return leaf.checkIssued(issuer) && leaf.verify(issuer.publicKey);
}

function coversHosts(pair: KeyPair, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(pair.certificate);
  return hosts.every((host) =>
    isIpSan(host)
      ? certificate.checkIP(host) !== undefined
      : certificate.checkHost(host) !== undefined,
  );
}

const countHosts = ({ certificate }: KeyPair): number =>
  new X509Certificate(certificate).subjectAltName?.split(', ').length ?? 0;

const readNamedPair = async (
  directory: string | undefined,
  name: string,
): Promise<KeyPair | undefined> =>
  directory === undefined
    ? undefined
    : readPair(join(directory, `${name}.crt`), join(directory, `${name}.key`));

/** Returns undefined if either file is missing. */
export async function readPair(
  certificatePath: string,
  keyPath: string,
): Promise<KeyPair | undefined> {
  const [certificate, key] = await Promise.all([
    readFileIfExists(certificatePath),
    readFileIfExists(keyPath),
  ]);
  if (key === undefined) return undefined;
  if (isEncryptedKey(key))
    throw new Error(`${keyPath} is encrypted with a passphrase; decrypt it with openssl pkey`);
  try {
    checkPrivateKey(key);
  } catch (cause) {
    throw new Error(
      `${certificatePath} and ${keyPath} are not a valid certificate and key: the key is damaged. ` +
        'Restore it from a backup, or remove it to generate a new one. A new CA key invalidates every kubeconfig',
      { cause },
    );
  }
  if (certificate === undefined) return undefined;
  try {
    checkCertificate(certificate);
  } catch (cause) {
    throw new Error(
      `${certificatePath} and ${keyPath} are not a valid certificate and key: the certificate is damaged. ` +
        `Keep the key. Restore the certificate from a backup, or remove only ${certificatePath} to generate a new one`,
      { cause },
    );
  }
  return { certificate, key };
}

/** Throws if the key is damaged. It may still parse, with public and private parts that differ. */
export function checkPrivateKey(pem: string): void {
  const key = createPrivateKey(pem);
  const data = Buffer.from('test');
  if (!verify(null, data, key, sign(null, data, key))) throw new Error('the key cannot sign');
}

/** Only a self-signed certificate may lack the extension with this DER OID (RFC 5280, 4.2.1.1). */
const authorityKeyIdentifierOid = '0603551d23';

/** A generated CA lacks this extension, whereas `openssl req -x509` adds it. */
const hasAuthorityKeyId = ({ raw }: X509Certificate): boolean =>
  raw.includes(authorityKeyIdentifierOid, 0, 'hex');

/** Throws if the certificate does not parse, or is a generated CA's and has a wrong signature. */
function checkCertificate(pem: string): void {
  const certificate = new X509Certificate(pem);
  const { subject, issuer, publicKey } = certificate;
  // Damage can change either name, so they are not compared with each other.
  const isGenerated =
    certificate.ca &&
    !hasAuthorityKeyId(certificate) &&
    [caCommonName, frontProxyCaName].some((name) => [subject, issuer].includes(`CN=${name}`));
  if (isGenerated && !certificate.verify(publicKey)) throw new Error('the signature is wrong');
}

/** Returns undefined if the file does not exist. */
export async function readFileIfExists(path: string): Promise<string | undefined> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    if (isRecord(error) && error['code'] === 'ENOENT') return undefined;
    throw error;
  }
}

async function saveNamedPair(
  { directory, persists }: Pick<PkiOptions, 'directory' | 'persists'>,
  name: string,
  pair: KeyPair,
): Promise<void> {
  if (directory !== undefined && persists)
    await savePair(join(directory, `${name}.crt`), join(directory, `${name}.key`), pair);
}

/** A renewal writes only the certificate, so a crash cannot leave a pair that does not match. */
export async function savePair(
  certificatePath: string,
  keyPath: string,
  pair: KeyPair,
): Promise<void> {
  ensureDirectory(dirname(certificatePath));
  // After an interruption, the certificate of a replaced key must not look current.
  await setAsideUnlessFor(pair.key, certificatePath);
  if ((await readFileIfExists(keyPath)) !== pair.key)
    await writePrivate(keyPath, pair.key, { flush: true });
  await writePrivate(certificatePath, pair.certificate, { flush: true });
}

/** Renames the certificate of another key, because the operator may put that key back. */
async function setAsideUnlessFor(key: string, certificatePath: string): Promise<void> {
  const certificate = await readFileIfExists(certificatePath);
  if (certificate === undefined) return;
  const path = replacedPathOf(certificatePath, certificate);
  if (path !== replacedPathOf(certificatePath, key)) await rename(certificatePath, path);
}

/** Returns a path such as `ca.crt.replaced-1a2b3c4d`, the same for a key and its certificate. */
function replacedPathOf(certificatePath: string, pem: string): string {
  try {
    const publicKey = createPublicKey(pem).export({ type: 'spki', format: 'der' });
    const hash = createHash('sha256').update(publicKey).digest('hex');
    return `${certificatePath}.replaced-${hash.slice(0, 8)}`;
  } catch {
    return `${certificatePath}.replaced-damaged`;
  }
}

/** Atomically writes a file that only its owner can read. With `flush`, it survives a power loss. */
export async function writePrivate(
  path: string,
  content: string,
  { flush = false } = {},
): Promise<void> {
  // Use a unique temporary name, because servers that start together may write the same file.
  const temporaryPath = `${path}.${randomUUID()}.new`;
  try {
    await writeFile(temporaryPath, content, { mode: 0o600, flush });
    await rename(temporaryPath, path);
    if (flush) syncPath(dirname(path));
  } catch (error) {
    await rm(temporaryPath, { force: true });
    throw error;
  }
}
