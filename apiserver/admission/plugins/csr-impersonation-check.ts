// Prevents escalation from constrained impersonation through kubelet client CSRs. A controller
// approves such a CSR if its requester is authorized, and the certificate then grants all of that
// user's permissions. The impersonating user must therefore be authorized to obtain the certificate
// too. This check is part of the API and cannot be disabled.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { text } from '../../kinds/validation/field-accessors.js';
import { rightsToCertificate } from '../../kinds/validation/kubelet-certificate.js';
import { kubeletClient } from '../../kinds/validation/signer-name.js';
import { readCertificateRequest } from '../../pki/csr.js';
import type { AdmissionPlugin } from '../chain.js';
import { refusal } from '../refusal.js';

const group = 'certificates.k8s.io';
const plural = 'certificatesigningrequests';

/** `authorizer` must also check the permissions of the impersonating user. */
export const certificateOfAnother = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'CertificateOfAnother',
  validate: async (request) => {
    const { resource, operation, user, object } = request;
    if (user.impersonation === undefined || operation !== 'CREATE') return;
    if (resource.group !== group || resource.plural !== plural) return;
    if (text(object, 'spec', 'signerName') !== kubeletClient) return;
    const pem = Buffer.from(text(object, 'spec', 'request'), 'base64').toString('latin1');
    for (const subresource of rightsToCertificate(user.name, readCertificateRequest(pem))) {
      const about = { group, version: 'v1', plural, subresource, namespace: '', name: '' };
      const asked = { user, verb: 'create', resource: about, path: '' };
      if ((await authorizer.authorize(asked)).allowed) return;
    }
    const who = JSON.stringify(user.impersonation.sender.name);
    throw refusal(
      request,
      `user ${who} may not have a certificate of ${JSON.stringify(user.name)}`,
    );
  },
});
