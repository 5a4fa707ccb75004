// The client certificates that this server presents to kubelets and to extension API servers,
// unless flags name others. They are issued on first use and exist only in memory.
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { isFresh, issueClientCertificate, type Pki } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';

/** The default RBAC objects bind this user to the ClusterRole `system:kubelet-api-admin`. */
const kubeletClientName = 'system:kube-apiserver-kubelet-client';

/** Returns a function that issues a certificate, and then returns it until it nears expiry. */
export function issueOnDemand(issue: (nowMs: number) => Promise<KeyPair>): () => Promise<KeyPair> {
  let issued: KeyPair | undefined;
  return async () => {
    const nowMs = systemTimeMs();
    if (issued === undefined || !isFresh(issued, nowMs)) issued = await issue(nowMs);
    return issued;
  };
}

export const generatedKubeletClient = (pki: Pki): (() => Promise<KeyPair>) =>
  issueOnDemand((nowMs) => issueClientCertificate(pki, { commonName: kubeletClientName }, nowMs));
