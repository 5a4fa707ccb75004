// A member's role is a group together with both usages, and each of the two is refused by itself.
import { validateCsrForSigner } from '../../../controllers/certificates/signers.ts';

const request = {
  commonName: 'system:node:a',
  organizations: ['system:nodes'],
  sanTypes: new Set(),
};

it.each([
  ['kube-apiserver-client', request, 'client auth'],
  ['kube-apiserver-client-kubelet', request, 'client auth'],
  ['kubelet-serving', { ...request, sanTypes: new Set(['DNS']) }, 'server auth'],
])("the signer %s grants no part of a member's role", (name, valid, usage) => {
  const validate = (csr, ...usages) =>
    validateCsrForSigner(`kubernetes.io/${name}`, csr, ['digital signature', ...usages]);
  expect(validate(valid, usage)).toBeUndefined();
  expect(validate(valid, 'client auth', 'server auth')).toContain('usage');
  expect(validate({ ...valid, organizations: ['frontdesk:members'] }, usage)).toContain('reserved');
});
