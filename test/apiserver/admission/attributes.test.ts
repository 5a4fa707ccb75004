// The fields are those of AdmissionRequest in admission.k8s.io/v1, which omits empty ones.
import { buildRequestAttributes } from '../../../apiserver/admission/attributes.ts';
import { requestOf } from './plugins/admit.ts';
import { userOf } from '../auth/attributes.ts';

it('the attributes of a subresource request name the matched and the requested version', () => {
  const identity = { uid: '1', extra: { scope: ['a'] } };
  const request = requestOf('UPDATE deployments.apps/scale', {
    user: userOf('anna', ['dev'], identity),
    isDryRun: true,
  });
  const kind = { group: 'autoscaling', version: 'v1', kind: 'Scale' };
  const resource = { group: 'apps', version: 'v1', resource: 'deployments' };
  expect(
    buildRequestAttributes(request, { ...request.resource, version: 'v2', subresources: {} }),
  ).toStrictEqual({
    kind: { group: 'apps', version: 'v2', kind: 'Deployment' },
    requestKind: kind,
    resource: { ...resource, version: 'v2' },
    requestResource: resource,
    subResource: 'scale',
    requestSubResource: 'scale',
    name: 'a',
    namespace: 'shop',
    operation: 'UPDATE',
    userInfo: { username: 'anna', groups: ['dev'], ...identity },
    dryRun: true,
  });
});

it('the attributes of a request leave out what is empty', () => {
  const request = requestOf('CREATE nodes', { name: '', namespace: undefined });
  const attributes = buildRequestAttributes(request, request.resource);
  expect(Object.keys(attributes).join(' ')).toBe(
    'kind resource requestKind requestResource operation userInfo dryRun',
  );
  expect(Object.keys(attributes.userInfo)).toEqual(['username', 'groups']);
});
