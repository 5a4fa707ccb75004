// The CertificateApproval and CertificateSigning plugins. Approving or signing a CSR requires the
// `approve` or `sign` verb on the `signers` resource, for the CSR's signerName or for `DOMAIN/*`.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { sameMeaning, text } from '../../kinds/validation/field-accessors.js';
import { forbidden } from '../../apimachinery/api-error.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';

const group = 'certificates.k8s.io';

interface Right {
  readonly plugin: string;
  readonly subresource: string;
  readonly verb: string;
  readonly isMeant: (request: AdmissionRequest) => boolean;
}

const rights: readonly Right[] = [
  { plugin: 'CertificateApproval', subresource: 'approval', verb: 'approve', isMeant: () => true },
  {
    plugin: 'CertificateSigning',
    subresource: 'status',
    verb: 'sign',
    isMeant: ({ object, oldObject }) => !sameMeaning(object?.['status'], oldObject?.['status']),
  },
];

export const certificateRights = (authorizer: Authorizer): readonly AdmissionPlugin[] =>
  rights.map(({ plugin, subresource, verb, isMeant }) => ({
    name: plugin,
    validate: async (request) => {
      const { resource, user, oldObject } = request;
      if (resource.group !== group || resource.plural !== 'certificatesigningrequests') return;
      if (request.subresource !== subresource || !isMeant(request)) return;
      const signer = text(oldObject, 'spec', 'signerName');
      for (const name of [signer, `${signer.split('/')[0] ?? ''}/*`]) {
        const about = {
          group,
          version: '*',
          plural: 'signers',
          subresource: '',
          namespace: '',
          name,
        };
        if ((await authorizer.authorize({ user, verb, resource: about, path: '' })).allowed) return;
      }
      const why = `user not permitted to ${verb} requests with signerName ${JSON.stringify(signer)}`;
      throw forbidden(resource, shownName(request), why);
    },
  }));
