// Tests authorization for /inspect/v1/changes and /inspect/v1/moment.
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

const rbac = 'rbac.authorization.k8s.io';
const bindings = `/apis/${rbac}/v1/namespaces/default/rolebindings`;

let server: TestServer;
beforeAll(async () => {
  server = await TestServer.start();
  await server.post(configmaps, configMap('settings', { colour: 'green' }));
  await server.post(bindings, {
    metadata: { name: 'viewers' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind: 'User', apiGroup: rbac, name: 'ada' }],
  });
});
afterAll(() => server.stop());

const ada = { headers: { 'Impersonate-User': 'ada' } };

it('returns the history of an object to a user who can get it', async () => {
  const path = `/inspect/v1/changes?of=${configmaps}/settings`;
  const { code, text } = await server.request(path, ada);
  expect([code, text]).toEqual([200, expect.stringContaining('"colour":"green"')]);
  expect((await server.request(path, { asAdmin: false })).code).toBe(403);
});

it('returns the same Forbidden error as a get of the object', async () => {
  const secret = '/api/v1/namespaces/default/secrets/key';
  const { code, json } = await server.request(`/inspect/v1/changes?of=${secret}`, ada);
  expect([code, json['message']]).toEqual([
    403,
    'secrets "key" is forbidden: User "ada" cannot get resource "secrets" in API group "" in the namespace "default"',
  ]);
  expect((await server.request(secret, ada)).json['message']).toBe(json['message']);
  const all = await server.request('/inspect/v1/keys', ada);
  expect(all.code).toBe(403);
});

it('reports the oldest revision to any authenticated user, but not to anonymous ones', async () => {
  const path = '/inspect/v1/moment';
  const { code, json } = await server.request(path, { headers: { 'Impersonate-User': 'ben' } });
  expect([code, json]).toEqual([200, expect.objectContaining({ oldest: 1 })]);
  expect((await server.request(path, { asAdmin: false })).code).toBe(403);
});
