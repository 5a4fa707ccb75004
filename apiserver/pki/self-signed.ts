// Generates a certificate when none is configured (--auto-tls, --peer-auto-tls or an empty
// --cert-dir). It provides encryption, but authenticates the server only to clients that trust the
// file. The file includes the throwaway CA and is stored where etcd and kube-apiserver store
// theirs.
import { dirname } from 'node:path';
import { ensureDirectory } from '../../store/index.js';
import type { KeyPair } from './certificates.js';
import { coversHosts, isFresh, readPair, validity, writePrivate } from './pki.js';

const validityDays = 365;

export interface SelfSignedOptions {
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /** If undefined, the certificate is not stored. */
  readonly paths: { readonly certificate: string; readonly key: string } | undefined;
}

/** Loads or generates the key pair. Its PEM holds the certificate followed by the CA. */
export async function openSelfSigned(options: SelfSignedOptions): Promise<KeyPair> {
  const { hosts, nowMs, paths } = options;
  const stored = paths ? await readPair(paths.certificate, paths.key) : undefined;
  if (stored && isFresh(stored, nowMs) && coversHosts(stored, hosts)) return stored;
  const generated = await generate(options);
  if (paths) {
    ensureDirectory(dirname(paths.certificate));
    await writePrivate(paths.key, generated.key);
    await writePrivate(paths.certificate, generated.certificate);
  }
  return generated;
}

async function generate({ commonName, hosts, nowMs }: SelfSignedOptions): Promise<KeyPair> {
  const { createCa, createServerCertificate } = await import('./certificates.js');
  const period = validity(nowMs, validityDays);
  const name = `${commonName}-auto-tls`;
  const ca = createCa(name, period);
  const { certificate, key } = createServerCertificate(ca, name, commonName, hosts, period);
  return { certificate: certificate + ca.certificate, key };
}
