// Helpers shared by the CertificateSigningRequest (CSR) controllers. Their writes are conditional on
// the CSR's resourceVersion, so a client cannot replace a checked CSR with another of the same name.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { getObject, getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { parseCsr, type CertificateRequest } from '../../apiserver/pki/csr.ts';
import type { Listed } from '../framework/reconcile/reconciler.ts';

/** The ServiceAccount of all three controllers. */
export const certificateControllerAccount = 'certificate-controller';

export const parseX509Request = (csr: KubeObject): CertificateRequest | undefined =>
  parseCsr(Buffer.from(getString(csr, 'spec', 'request'), 'base64').toString('latin1'));

export const hasCsrCondition = (csr: KubeObject, type: string): boolean =>
  getObjects(csr, 'status', 'conditions').some(
    (condition) => getString(condition, 'type') === type,
  );

/** Returns a copy of the CSR with one more condition. */
export function withCsrCondition(
  csr: Listed,
  condition: { readonly type: string; readonly reason: string; readonly message: string },
  now: string,
): Listed {
  const added = { ...condition, status: 'True', lastUpdateTime: now, lastTransitionTime: now };
  const conditions = [...getObjects(csr, 'status', 'conditions'), added];
  return { ...csr, status: { ...getObject(csr, 'status'), conditions } };
}
