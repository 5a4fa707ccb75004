// Automatically approves kubelet client CSRs, for bootstrap and renewal, if the requesting user is
// authorized. Equivalent to kube-controller-manager's CSR approving controller.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { Attributes } from '../../apiserver/auth/authorization/authorizer.ts';
import { getObject, getString, getStrings } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  csrApprovalSubresources,
  type CsrApprovalSubresource,
} from '../../apiserver/kinds/validation/kubelet-certificate.ts';
import { kubeletClientSigner } from '../../apiserver/kinds/validation/signer-name.ts';
import { controllerIdentity } from '../framework/client.ts';
import type { ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { update } from '../framework/reconcile/writes.ts';
import type { ControllerContext } from '../framework/types.ts';
import {
  certificateControllerAccount,
  hasCsrCondition,
  parseX509Request,
  withCsrCondition,
} from './csr-helpers.ts';
import { validateCsrForSigner } from './signers.ts';

const messages: Readonly<Record<CsrApprovalSubresource, string>> = {
  selfnodeclient: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  nodeclient: 'Auto approving kubelet client certificate after SubjectAccessReview.',
};

export const createCsrApprover = ({ api }: ControllerContext): ListerReconciler => ({
  kind: 'CertificateSigningRequest',
  identity: controllerIdentity(certificateControllerAccount),
  concurrency: 8,
  filter: (entry) => isPendingKubeletCsr(entry.read()),
  reconcile: async (csr, { now }) => {
    const x509Request = parseX509Request(csr);
    if (x509Request === undefined) return {};
    const usages = getStrings(csr, 'spec', 'usages');
    if (validateCsrForSigner(kubeletClientSigner, x509Request, usages) !== undefined) return {};
    const user = requesterOf(csr);
    for (const subresource of csrApprovalSubresources(user.name, x509Request)) {
      const decision = await api.authorizer.authorize(attributesOf(user, subresource));
      if (!decision.allowed) continue;
      const approved = {
        type: 'Approved',
        reason: 'AutoApproved',
        message: messages[subresource],
      };
      return {
        writes: [update(withCsrCondition(csr, approved, now), { subresource: 'approval' })],
      };
    }
    return {};
  },
});

const isPendingKubeletCsr = (csr: KubeObject): boolean =>
  getString(csr, 'spec', 'signerName') === kubeletClientSigner &&
  !hasCsrCondition(csr, 'Approved') &&
  !hasCsrCondition(csr, 'Denied');

/**
 * Returns the requester with its `extra` attributes. An authorizer may depend on them, and a scoped
 * token must not obtain an unrestricted certificate.
 */
function requesterOf(csr: KubeObject): UserInfo {
  const extra = getObject(csr, 'spec', 'extra') ?? {};
  return {
    name: getString(csr, 'spec', 'username'),
    uid: getString(csr, 'spec', 'uid'),
    groups: getStrings(csr, 'spec', 'groups'),
    extra: Object.fromEntries(Object.keys(extra).map((key) => [key, getStrings(extra, key)])),
  };
}

const attributesOf = (user: UserInfo, subresource: string): Attributes => ({
  user,
  verb: 'create',
  resource: {
    group: 'certificates.k8s.io',
    version: 'v1',
    plural: 'certificatesigningrequests',
    subresource,
    namespace: '',
    name: '',
  },
  path: '',
});
