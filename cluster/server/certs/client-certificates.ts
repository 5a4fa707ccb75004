// The client certificates that this server presents to kubelets and to extension API servers,
// unless flags name others. They are issued on first use and exist only in memory.
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { isFresh, issueClientCertificate, type Pki } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';

/** The default RBAC objects bind this user to the ClusterRole `system:kubelet-api-admin`. */
const kubeletClientName = 'system:kube-apiserver-kubelet-client';

/** Returns a function that issues a certificate, and reuses it until it nears expiry or its CA changes. */
export function issueOnDemand(
  getCa: () => string,
  issue: (nowMs: number) => Promise<KeyPair>,
): () => Promise<KeyPair> {
  let issued: { readonly ca: string; readonly pair: KeyPair } | undefined;
  return async () => {
    const nowMs = systemTimeMs();
    const ca = getCa();
    if (issued?.ca !== ca || !isFresh(issued.pair, nowMs))
      issued = { ca, pair: await issue(nowMs) };
    return issued.pair;
  };
}

export const generatedKubeletClient = (pki: Pki): (() => Promise<KeyPair>) =>
  issueOnDemand(
    () => pki.authority,
    (nowMs) => issueClientCertificate(pki, { commonName: kubeletClientName }, nowMs),
  );
