import { csrImpersonationCheck } from '../../../../apiserver/admission/plugins/csr-impersonation-check.ts';
import { admit, permitting } from './admit.ts';
import { userOf } from '../../auth/attributes.ts';
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';

const resource = 'certificatesigningrequests.certificates.k8s.io';
const { request } = certificateRequest('system:node:a', 'system:nodes');
const impersonated = (node) =>
  userOf(`system:node:${node}`, [], { impersonation: { sender: userOf('anna') } });
const denial = (node) => `user "anna" may not have a certificate of "system:node:${node}"`;

it.each([
  [{}, denial('a')],
  [{ granted: 'selfnodeclient' }, 'admitted'],
  [{ granted: 'selfnodeclient', user: impersonated('b') }, denial('b')],
  [{ granted: 'nodeclient', user: impersonated('b') }, 'admitted'],
  [{ user: userOf('anna') }, 'admitted'],
  [{ operation: 'UPDATE' }, 'admitted'],
  [{ signer: 'kubelet-serving' }, 'admitted'],
])(
  "a kubelet's CSR under constrained impersonation, with %j: %s",
  async ({ granted, signer = 'kube-apiserver-client-kubelet', ...fields }, expected) => {
    const plugin = csrImpersonationCheck(permitting(`create ${resource}/${granted} `));
    const object = { spec: { request, signerName: `kubernetes.io/${signer}` } };
    expect(
      await admit(plugin, `CREATE ${resource}`, { object, user: impersonated('a'), ...fields }),
    ).toBe(expected);
  },
);
