// Generates a certificate when none is configured (--auto-tls, --peer-auto-tls or an empty
// --cert-dir). It provides encryption, but authenticates the server only to clients that trust the
// file. The file includes the throwaway CA and is stored where etcd and kube-apiserver store
// theirs.
import { dirname } from 'node:path';
import { makeFolder } from '../../store/index.js';
import type { KeyPair } from './certificates.js';
import { covers, isFresh, readPair, validity, writePrivate } from './pki.js';

const days = 365;

export interface SelfSignedRequest {
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /** If undefined, the certificate is not stored. */
  readonly paths: { readonly certificate: string; readonly key: string } | undefined;
}

/** Loads or generates the key pair. Its PEM holds the certificate followed by the CA. */
export async function openSelfSigned(request: SelfSignedRequest): Promise<KeyPair> {
  const { hosts, nowMs, paths } = request;
  const found = paths ? await readPair(paths.certificate, paths.key) : undefined;
  if (found && isFresh(found, nowMs) && covers(found, hosts)) return found;
  const made = await make(request);
  if (paths) {
    makeFolder(dirname(paths.certificate));
    await writePrivate(paths.key, made.key);
    await writePrivate(paths.certificate, made.certificate);
  }
  return made;
}

async function make({ commonName, hosts, nowMs }: SelfSignedRequest): Promise<KeyPair> {
  const { createAuthority, createServerCertificate } = await import('./certificates.js');
  const valid = validity(nowMs, days);
  const name = `${commonName}-auto-tls`;
  const authority = createAuthority(name, valid);
  const { certificate, key } = createServerCertificate(authority, name, commonName, hosts, valid);
  return { certificate: certificate + authority.certificate, key };
}
