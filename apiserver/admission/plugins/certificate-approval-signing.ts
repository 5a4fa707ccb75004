// The CertificateApproval and CertificateSigning plugins. Approving or signing a CSR requires the
// `approve` or `sign` verb on the `signers` resource, for the CSR's signerName or for `DOMAIN/*`.
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { semanticDeepEqual, getString } from '../../apimachinery/field-accessors.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { admissionForbidden } from '../plugin-helpers.ts';

const group = 'certificates.k8s.io';
const signers = { group, version: '*', plural: 'signers' };

/** Checks a verb on the `signers` resource, for the signer's name or for `DOMAIN/*`. */
export async function mayActForSigner(
  authorizer: Authorizer,
  user: UserInfo,
  verb: string,
  signer: string,
): Promise<boolean> {
  for (const name of [signer, `${signer.split('/')[0] ?? ''}/*`]) {
    const resource = { ...signers, subresource: '', namespace: '', name };
    if ((await authorizer.authorize({ user, verb, resource, path: '' })).allowed) return true;
  }
  return false;
}

interface SignerCheck {
  readonly plugin: string;
  readonly subresource: string;
  readonly verb: string;
  readonly appliesTo: (request: AdmissionRequest) => boolean;
}

const signerChecks: readonly SignerCheck[] = [
  {
    plugin: 'CertificateApproval',
    subresource: 'approval',
    verb: 'approve',
    appliesTo: () => true,
  },
  {
    plugin: 'CertificateSigning',
    subresource: 'status',
    verb: 'sign',
    appliesTo: ({ object, oldObject }) =>
      !semanticDeepEqual(object?.['status'], oldObject?.['status']),
  },
];

export const certificateApprovalAndSigning = (authorizer: Authorizer): readonly AdmissionPlugin[] =>
  signerChecks.map(({ plugin, subresource, verb, appliesTo }) => ({
    name: plugin,
    resources: [`certificatesigningrequests.${group}/${subresource}`],
    validate: async (request) => {
      const { user, oldObject } = request;
      if (!appliesTo(request)) return;
      const signer = getString(oldObject, 'spec', 'signerName');
      if (await mayActForSigner(authorizer, user, verb, signer)) return;
      const message = `user not permitted to ${verb} requests with signerName ${JSON.stringify(signer)}`;
      throw admissionForbidden(request, message);
    },
  }));
