import fs from 'node:fs';
import { onTestFinished } from '../../../support/cleanup.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { until } from '../../../support/until.ts';
import { useFiles } from '../../../support/use-files.ts';

const rbac = '/apis/rbac.authorization.k8s.io/v1';
const requests = [
  ['GET', '/store/v1/snapshot'],
  ['GET', '/store/v1/members'],
  ['POST', '/store/v1/members?name=b&id=1&peerUrl=http://127.0.0.1:1'],
  ['DELETE', '/store/v1/members?name=default'],
];

async function start(...flags) {
  const server = await TestServer.start(flags);
  onTestFinished(() => server.stop());
  return server;
}

const binding = (user, role) => ({
  metadata: { name: user },
  subjects: [{ kind: 'User', name: user }],
  roleRef: { kind: 'ClusterRole', name: role },
});

it('only an administrator may operate the store, and each attempt is audited', async () => {
  await useFiles({ 'tokens.csv': 'urls,urls,1\nlocal,local,2\nroot,root,3,system:masters\n' });
  const server = await start('--token-auth-file=tokens.csv', '--audit-log-path=audit.log');
  const rules = [{ verbs: ['*'], nonResourceURLs: ['*'] }];
  await server.post(`${rbac}/clusterroles`, { metadata: { name: 'urls' }, rules });
  await server.post(`${rbac}/namespaces/default/rolebindings`, binding('local', 'cluster-admin'));
  await server.post(`${rbac}/clusterrolebindings`, binding('urls', 'urls'));
  const send = async (user, method, path) => {
    const headers = { Authorization: `Bearer ${user}` };
    return (await server.request(path, { method, headers, asAdmin: false })).code;
  };
  await until(async () => (await send('urls', 'GET', '/')) === 200);

  const codes = { urls: [], local: [], root: [] };
  const attempts = [];
  for (const user of Object.keys(codes))
    for (const [method, path] of requests) {
      codes[user].push(await send(user, method, path));
      attempts.push([user, method.toLowerCase(), path, codes[user].at(-1)]);
    }
  const forbidden = [403, 403, 403, 403];
  expect(codes).toEqual({ urls: forbidden, local: forbidden, root: [200, 200, 409, 409] });

  const readEvents = () =>
    fs
      .readFileSync('audit.log', 'utf8')
      .split('\n')
      .filter((line) => line.includes('/store/v1/') && line.includes('"ResponseComplete"'))
      .map((line) => JSON.parse(line))
      .map((it) => [it.user.username, it.verb, it.requestURI, it.responseStatus.code]);
  await until(() => readEvents().length === attempts.length);
  expect(readEvents()).toEqual(attempts);
});

it('a malformed request is rejected', async () => {
  const server = await start();
  for (const [method, query, message] of [
    ['DELETE', '', 'name is required'],
    ['POST', 'name=b&id=0&peerUrl=http://127.0.0.1:1', 'id must be'],
    ['POST', 'name=b&id=1&peerUrl=b', 'peerUrl must be'],
    ['PUT', '', 'does not allow this method'],
  ]) {
    const { json } = await server.request(`/store/v1/members?${query}`, { method });
    expect(json.message).toContain(message);
  }
});

it('RBAC grants a snapshot only through the verb save, which grants no other route of the store', async () => {
  const server = await start();
  const roles = {
    reader: [
      { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] },
      { nonResourceURLs: ['*'], verbs: ['*'] },
    ],
    backup: [{ apiGroups: ['frontdesk'], resources: ['snapshots'], verbs: ['save'] }],
  };
  for (const [name, rules] of Object.entries(roles)) {
    await server.post(`${rbac}/clusterroles`, { metadata: { name }, rules });
    await server.post(`${rbac}/clusterrolebindings`, binding(name, name));
  }
  const codeOf = async (user, path, method = 'GET') =>
    (await server.request(path, { method, headers: { 'Impersonate-User': user } })).code;
  await until(async () => (await codeOf('backup', '/store/v1/snapshot')) === 200);
  expect(await codeOf('reader', '/api/v1/secrets')).toBe(200);
  for (const path of ['/store/v1/snapshot', '/store/v1/snapshot/', '/store/v1/%73napshot'])
    expect([path, await codeOf('reader', path)]).toEqual([path, 403]);
  for (const path of ['/store/v1/members', '/store/v1/ca', '/api/v1/secrets'])
    expect([path, await codeOf('backup', path)]).toEqual([path, 403]);
  expect(await codeOf('backup', '/store/v1/recovery-key', 'POST')).toBe(403);
});
