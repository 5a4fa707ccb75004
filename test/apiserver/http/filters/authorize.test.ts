// Tests that each part of a request reaches the authorizer, also when it comes alone.
import { authorizationAttributes } from '../../../../apiserver/http/filters/authorize.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';

const user = { name: 'ann', uid: '7', groups: ['dev'], extra: { scope: ['all'] } };

function attributesOf(line: string) {
  const [method, path, search = ''] = line.split(/[ ?]/);
  const info = parseRequestInfo(method, path, search);
  return authorizationAttributes({ info, user, search, query: new URLSearchParams(search) });
}

it('a resource request has the user and each segment of its path', () => {
  const path = '/apis/apps/v1/namespaces/shop/deployments/web/scale';
  expect(attributesOf(`PATCH ${path}`)).toMatchObject({
    user,
    verb: 'patch',
    path,
    resource: {
      group: 'apps',
      version: 'v1',
      namespace: 'shop',
      plural: 'deployments',
      name: 'web',
      subresource: 'scale',
    },
  });
});

it.each([
  ['GET /api/v1/pods', '', [], []],
  ['GET /api/v1/pods?labelSelector=app=web', '', [], ['app']],
  ['GET /api/v1/pods?fieldSelector=spec.nodeName=a', '', ['spec.nodeName'], []],
  ['GET /api/v1/pods?fieldSelector=metadata.name=a', 'a', ['metadata.name'], []],
  ['GET /api/v1/pods?watch=1&labelSelector=app&fieldSelector=b=c', '', ['b'], ['app']],
  ['DELETE /api/v1/nodes?labelSelector=app', '', [], ['app']],
  ['DELETE /api/v1/nodes?fieldSelector=metadata.name=a', '', ['metadata.name'], []],
  ['GET /api/v1/nodes/b?labelSelector=app&fieldSelector=metadata.name=a', 'b', [], []],
  ['POST /api/v1/nodes?labelSelector=app&fieldSelector=metadata.name=a', '', [], []],
])('%s has the name %j, the fields %j and the labels %j', (line, ...expected) => {
  const { name, selection } = attributesOf(line).resource;
  const { fields = [], labels = [] } = selection?.() ?? {};
  expect([name, fields.map(({ path }) => path), labels.map(({ key }) => key)]).toEqual(expected);
});
