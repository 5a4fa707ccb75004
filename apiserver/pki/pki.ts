// Pki: the certificates a server runs with. Made at the first start, kept in <data-dir>/pki (0600), made
// again when near expiry or when the server is to be reached under a name they do not carry.
// Read next: certificates.ts (how they are made), kubeconfig.ts (who gets them).
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { mastersGroup } from '../apimachinery/user-info.js';
import { makeFolder } from '../../store/index.js';
import type { Granted, KeyPair, Subject, Validity } from './certificates.js';

export interface Pki {
  /** PEM: what clients trust. */
  readonly authority: string;
  readonly serving: KeyPair;
  /** CN=kubernetes-admin, O=system:masters. */
  readonly admin: KeyPair;
  /** PEM: signs the certificates of further users. */
  readonly authorityKey: string;
}

export interface PkiRequest {
  /** Undefined: nothing is read or kept (a server in memory). */
  readonly directory: string | undefined;
  /** False: certificates found are used, new ones are not kept. */
  readonly keep: boolean;
  /** Names and addresses the server answers to. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /** What the server runs with already: made again where it is near expiry, but for the authority, which others know. */
  readonly known?: Pki;
}

const dayMs = 24 * 3600 * 1000;
const authorityDays = 3650;
const leafDays = 365;
const renewBeforeMs = 30 * dayMs;
/** Clocks of clients may run behind. */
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

/** A client certificate of the server's authority: the common name is the user's, each organisation a group. */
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

/** Of what a CertificateSigningRequest asks for. */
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

/** Undefined: one of the files is missing. */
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
      `${certificatePath} and ${keyPath} are not a certificate and its key; remove them to have new ones made`,
      { cause },
    );
  }
  return { certificate, key };
}

/** Undefined: there is no such file. */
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

/** Readable by its owner only, and never half written. */
export async function writePrivate(path: string, text: string): Promise<void> {
  // Servers that start side by side may write the same file.
  const draft = `${path}.${randomUUID()}.new`;
  try {
    await writeFile(draft, text, { mode: 0o600 });
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  }
}
