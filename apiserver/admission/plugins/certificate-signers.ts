// Admission for the kinds that name a signer, apart from CSRs: the ClusterTrustBundleAttest plugin,
// and the checks of a PodCertificateRequest's status that need the authorizer or the clock.
import type { Clock } from '../../../runtime/time/clock.ts';
import { quote } from '../../apimachinery/api-error.ts';
import { getString, semanticDeepEqual } from '../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import {
  forbiddenField,
  invalid,
  invalidObject,
} from '../../apimachinery/validation/field-error.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { admissionForbidden } from '../plugin-helpers.ts';
import { mayActForSigner } from './certificate-approval-signing.ts';

/** Leaves out finalizers and owner references, which the garbage collector must be able to change. */
const attestedParts = (bundle: KubeObject | undefined) =>
  bundle && {
    spec: bundle['spec'],
    labels: bundle.metadata.labels,
    annotations: bundle.metadata.annotations,
  };

/** Writing a signer's ClusterTrustBundle requires the `attest` verb for that signer. */
export const clusterTrustBundleAttest = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ClusterTrustBundleAttest',
  resources: ['clustertrustbundles.certificates.k8s.io'],
  validate: async (request) => {
    const { user, object, oldObject } = request;
    const signer = getString(object, 'spec', 'signerName');
    if (signer === '' || semanticDeepEqual(attestedParts(object), attestedParts(oldObject))) return;
    if (await mayActForSigner(authorizer, user, 'attest', signer)) return;
    const message = `user not permitted to attest for signerName ${quote(signer)}`;
    throw admissionForbidden(request, message);
  },
});

const maxClockSkewMs = 5 * 60_000;

/** A status needs the `sign` verb for the signer, and a certificate must start about now. */
export const podCertificateSigning = (authorizer: Authorizer, clock: Clock): AdmissionPlugin => ({
  name: 'PodCertificateSigning',
  resources: ['podcertificaterequests.certificates.k8s.io/status'],
  validate: async ({ user, resource, name, object, oldObject }) => {
    if (semanticDeepEqual(object?.['status'], oldObject?.['status'])) return;
    const signer = getString(oldObject, 'spec', 'signerName');
    if (!(await mayActForSigner(authorizer, user, 'sign', signer))) {
      const detail = `User ${quote(user.name)} is not permitted to "sign" for signer ${quote(signer)}`;
      throw invalidObject(resource, name, [forbiddenField('spec.signerName', detail)]);
    }
    const notBefore = getString(object, 'status', 'notBefore');
    if (notBefore !== '' && Math.abs(Date.parse(notBefore) - clock.now()) >= maxClockSkewMs) {
      const detail = "must be set to within 5 minutes of kube-apiserver's current time";
      throw invalidObject(resource, name, [invalid('status.notBefore', notBefore, detail)]);
    }
  },
});
