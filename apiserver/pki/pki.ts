// Manages the server's CA, serving certificate and admin certificate. They are generated on first
// start and stored in <data-dir>/pki with mode 0600. A certificate is reissued when it nears expiry
// or lacks a required SAN.
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { mastersGroup } from '../apimachinery/user-info.js';
import { makeFolder } from '../../store/index.js';
import type { Granted, KeyPair, Subject, Validity } from './certificates.js';

export interface Pki {
  /** The CA certificate that clients trust, in PEM. */
  readonly authority: string;
  readonly serving: KeyPair;
  /** The admin client certificate (CN=kubernetes-admin, O=system:masters). */
  readonly admin: KeyPair;
  /** The CA's private key in PEM, for signing further client certificates. */
  readonly authorityKey: string;
}

export interface PkiRequest {
  /** If undefined, nothing is read or stored, as for an in-memory server. */
  readonly directory: string | undefined;
  /** If false, existing certificates are used but new ones are not stored. */
  readonly keep: boolean;
  /** The DNS names and IP addresses that the serving certificate must cover. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /**
   * The PKI in use. Its leaf certificates are renewed near expiry, but its CA is kept, because
   * clients trust it.
   */
  readonly known?: Pki;
}

const dayMs = 24 * 3600 * 1000;
const authorityDays = 3650;
const leafDays = 365;
const renewBeforeMs = 30 * dayMs;
/** Certificates are backdated, because client clocks may be behind. */
const backdateMs = 3600 * 1000;
export const authorityName = 'frontdesk-ca';
export const adminName = 'kubernetes-admin';

export async function openPki(request: PkiRequest): Promise<Pki> {
  const { hosts, nowMs } = request;
  const [oldAuthority, oldServing, oldAdmin] = await findPairs(request);
  const stays = oldAuthority && (request.known !== undefined || isFresh(oldAuthority, nowMs));
  const authority = stays ? oldAuthority : undefined;
  const usable = (pair: KeyPair | undefined): KeyPair | undefined =>
    pair && authority && isFresh(pair, nowMs) && isIssuedBy(pair, authority) ? pair : undefined;
  const serving = usable(oldServing);
  const admin = usable(oldAdmin);
  if (authority && serving && admin && covers(serving, hosts)) {
    return pkiOf({ authority, serving, admin });
  }
  const made = await make(
    authority,
    serving && covers(serving, hosts) ? serving : undefined,
    admin,
    request,
  );
  const { directory } = request;
  if (directory !== undefined && request.keep) {
    makeFolder(directory);
    await Promise.all([
      keep(directory, 'ca', made.authority),
      keep(directory, 'apiserver', made.serving),
      keep(directory, 'admin', made.admin),
    ]);
  }
  return pkiOf(made);
}

async function findPairs({ directory, known }: PkiRequest): Promise<(KeyPair | undefined)[]> {
  if (known)
    return [{ certificate: known.authority, key: known.authorityKey }, known.serving, known.admin];
  if (directory === undefined) return [];
  return Promise.all(['ca', 'apiserver', 'admin'].map((name) => read(directory, name)));
}

interface Pairs {
  readonly authority: KeyPair;
  readonly serving: KeyPair;
  readonly admin: KeyPair;
}

const pkiOf = ({ authority, serving, admin }: Pairs): Pki => ({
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
  const { createClientCertificate } = await import('./certificates.js');
  const issuer = { certificate: authority, key: authorityKey };
  return createClientCertificate(issuer, authorityName, subject, validity(nowMs, leafDays));
}

export type SignRequested = (granted: Granted) => Promise<string>;

/** Returns a function that signs CSRs with the server's CA. */
export function signerWith({ authority, authorityKey }: Pki): SignRequested {
  const pair = { certificate: authority, key: authorityKey };
  return async (granted) => {
    const { signRequested } = await import('./certificates.js');
    return signRequested(pair, authorityName, granted);
  };
}

async function make(
  oldAuthority: KeyPair | undefined,
  oldServing: KeyPair | undefined,
  oldAdmin: KeyPair | undefined,
  { hosts, nowMs }: PkiRequest,
): Promise<Pairs> {
  const { createAuthority, createClientCertificate, createServerCertificate } =
    await import('./certificates.js');
  const authority = oldAuthority ?? createAuthority(authorityName, validity(nowMs, authorityDays));
  const leaf = validity(nowMs, leafDays);
  const serving =
    oldServing ?? createServerCertificate(authority, authorityName, 'kube-apiserver', hosts, leaf);
  const subject = { commonName: adminName, organizations: [mastersGroup] };
  const admin = oldAdmin ?? createClientCertificate(authority, authorityName, subject, leaf);
  return { authority, serving, admin };
}

export const validity = (nowMs: number, days: number): Validity => ({
  notBeforeMs: nowMs - backdateMs,
  notAfterMs: nowMs + days * dayMs,
});

export function isFresh(pair: Pick<KeyPair, 'certificate'>, nowMs: number): boolean {
  const { validFrom, validTo } = new X509Certificate(pair.certificate);
  return Date.parse(validFrom) <= nowMs && Date.parse(validTo) - renewBeforeMs > nowMs;
}

function isIssuedBy(pair: KeyPair, authority: KeyPair): boolean {
  const { publicKey } = new X509Certificate(authority.certificate);
  return new X509Certificate(pair.certificate).verify(publicKey);
}

export function covers(pair: KeyPair, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(pair.certificate);
  return hosts.every((host) =>
    isIP(host) === 0
      ? certificate.checkHost(host) !== undefined
      : certificate.checkIP(host) !== undefined,
  );
}

const read = (directory: string, name: string): Promise<KeyPair | undefined> =>
  readPair(join(directory, `${name}.crt`), join(directory, `${name}.key`));

/** Returns undefined if either file is missing. */
export async function readPair(
  certificatePath: string,
  keyPath: string,
): Promise<KeyPair | undefined> {
  const [certificate, key] = await Promise.all([
    readIfThere(certificatePath),
    readIfThere(keyPath),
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
export async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isObject(error) && error['code'] === 'ENOENT') return undefined;
    throw error;
  }
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

async function keep(directory: string, name: string, pair: KeyPair): Promise<void> {
  await Promise.all([
    writePrivate(join(directory, `${name}.crt`), pair.certificate),
    writePrivate(join(directory, `${name}.key`), pair.key),
  ]);
}

/** Atomically writes a file that only its owner can read. */
export async function writePrivate(path: string, text: string): Promise<void> {
  // Use a unique temporary name, because servers that start together may write the same file.
  const draft = `${path}.${randomUUID()}.new`;
  try {
    await writeFile(draft, text, { mode: 0o600 });
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  }
}
