// The CertificateSubjectRestriction plugin. Rejects CSRs for the kube-apiserver-client signer that
// request the system:masters group.
import { getString } from '../../apimachinery/field-accessors.js';
import { mastersGroup } from '../../apimachinery/user-info.js';
import { csrOrganizations } from '../../pki/csr.js';
import type { AdmissionPlugin } from '../chain.js';
import { matchObject, admissionForbidden } from '../plugin-helpers.js';

const signer = 'kubernetes.io/kube-apiserver-client';

export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  resources: ['certificatesigningrequests.certificates.k8s.io'],
  validate: (request) => {
    const csr = matchObject(request, 'certificates.k8s.io', 'certificatesigningrequests');
    if (getString(csr, 'spec', 'signerName') !== signer) return;
    const pem = Buffer.from(getString(csr, 'spec', 'request'), 'base64').toString('latin1');
    const organizations = csrOrganizations(pem);
    const message =
      organizations === undefined
        ? 'unable to parse CSR: its subject cannot be read'
        : `use of ${signer} signer with ${mastersGroup} group is not allowed`;
    if (organizations === undefined || organizations.includes(mastersGroup))
      throw admissionForbidden(request, message);
  },
};
