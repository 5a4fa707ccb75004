// The CertificateSubjectRestriction plugin. Rejects CSRs for the kube-apiserver-client signer that
// request the system:masters group.
import { getString } from '../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { mastersGroup } from '../../apimachinery/user-info.ts';
import { csrOrganizations } from '../../pki/csr.ts';
import type { AdmissionPlugin } from '../chain.ts';
import type { OfflinePlugin } from '../offline-plugin.ts';
import { matchObject, admissionForbidden } from '../plugin-helpers.ts';

const signer = 'kubernetes.io/kube-apiserver-client';

export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  resources: ['certificatesigningrequests.certificates.k8s.io'],
  validate: (request) => {
    const csr = matchObject(request, 'certificates.k8s.io', 'certificatesigningrequests');
    const violation = findSubjectViolation(csr);
    if (violation !== undefined) throw admissionForbidden(request, violation);
  },
};

export const offlineCertificateSubjectRestriction: OfflinePlugin = {
  kind: 'CertificateSigningRequest',
  stage: 'afterValidation',
  field: 'spec.request',
  admit: findSubjectViolation,
};

function findSubjectViolation(csr: KubeObject | undefined): string | undefined {
  if (getString(csr, 'spec', 'signerName') !== signer) return undefined;
  const pem = Buffer.from(getString(csr, 'spec', 'request'), 'base64').toString('latin1');
  const organizations = csrOrganizations(pem);
  if (organizations === undefined) return 'unable to parse CSR: its subject cannot be read';
  return organizations.includes(mastersGroup)
    ? `use of ${signer} signer with ${mastersGroup} group is not allowed`
    : undefined;
}
