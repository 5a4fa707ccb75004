// Generates a certificate when none is configured (--auto-tls, --peer-auto-tls or an empty
// --cert-dir). It provides encryption, but authenticates the server only to clients that trust the
// file. The file includes the CA and is stored where etcd and kube-apiserver store theirs. The
// certificate and its CA share one key, so a client's copy of the file still works after a renewal.
import type { KeyPair } from './certificates.ts';
import { isUsable, readPair, savePair, validity } from './pki.ts';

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
  if (stored && isUsable(stored, hosts, nowMs)) return stored;
  const generated = await generate(options, stored?.key);
  if (paths) await savePair(paths.certificate, paths.key, generated);
  return generated;
}

async function generate(
  { commonName, hosts, nowMs }: SelfSignedOptions,
  storedKey: string | undefined,
): Promise<KeyPair> {
  const { createCa, createServerCertificate } = await import('./certificates.ts');
  const period = validity(nowMs, validityDays);
  const name = `${commonName}-auto-tls`;
  const ca = createCa(name, period, storedKey);
  const { certificate, key } = createServerCertificate(ca, commonName, hosts, {
    ...period,
    key: ca.key,
  });
  return { certificate: certificate + ca.certificate, key };
}
