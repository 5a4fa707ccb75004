// Prevents escalation from constrained impersonation through kubelet client CSRs. A controller
// approves such a CSR if its requester is authorized, and the certificate then grants all of that
// user's permissions. The impersonating user must therefore be authorized to obtain the certificate
// too. This check is part of the API and cannot be disabled.
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { getString } from '../../apimachinery/field-accessors.ts';
import { csrApprovalSubresources } from '../../kinds/validation/kubelet-certificate.ts';
import { kubeletClientSigner } from '../../kinds/validation/signer-name.ts';
import { parseCsr } from '../../pki/csr.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { admissionForbidden } from '../plugin-helpers.ts';

const group = 'certificates.k8s.io';
const plural = 'certificatesigningrequests';

/** `authorizer` must also check the permissions of the impersonating user. */
export const csrImpersonationCheck = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'CertificateOfAnother',
  resources: [`${plural}.${group}`],
  validate: async (request) => {
    const { operation, user, object } = request;
    if (user.impersonation === undefined || operation !== 'CREATE') return;
    if (getString(object, 'spec', 'signerName') !== kubeletClientSigner) return;
    const pem = Buffer.from(getString(object, 'spec', 'request'), 'base64').toString('latin1');
    for (const subresource of csrApprovalSubresources(user.name, parseCsr(pem))) {
      const target = { group, version: 'v1', plural, subresource, namespace: '', name: '' };
      const attributes = { user, verb: 'create', resource: target, path: '' };
      if ((await authorizer.authorize(attributes)).allowed) return;
    }
    const impersonator = JSON.stringify(user.impersonation.sender.name);
    throw admissionForbidden(
      request,
      `user ${impersonator} may not have a certificate of ${JSON.stringify(user.name)}`,
    );
  },
});
