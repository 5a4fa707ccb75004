// The CertificateSubjectRestriction plugin. Rejects CSRs for the kube-apiserver-client signer that
// request the system:masters group.
import { text } from '../../kinds/validation/field-accessors.js';
import { forbidden } from '../../apimachinery/api-error.js';
import { mastersGroup } from '../../apimachinery/user-info.js';
import { organizationsAskedFor } from '../../pki/csr.js';
import { shownName, type AdmissionPlugin } from '../chain.js';
import { objectOf } from '../new-object.js';

const signer = 'kubernetes.io/kube-apiserver-client';

export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  validate: (request) => {
    const asked = objectOf(request, 'certificates.k8s.io', 'certificatesigningrequests');
    if (text(asked, 'spec', 'signerName') !== signer) return;
    const pem = Buffer.from(text(asked, 'spec', 'request'), 'base64').toString('latin1');
    const organizations = organizationsAskedFor(pem);
    const why =
      organizations === undefined
        ? 'unable to parse CSR: its subject cannot be read'
        : `use of ${signer} signer with ${mastersGroup} group is not allowed`;
    if (organizations?.includes(mastersGroup) !== false)
      throw forbidden(request.resource, shownName(request), why);
  },
};
