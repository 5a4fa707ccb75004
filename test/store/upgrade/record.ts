// Records the data directory of a release from a built checkout of it:
//
//   unshare -un sh -c 'hostname localhost; ip link set lo up;
//     node test/store/upgrade/record.ts CHECKOUT COMMIT'
//
// The namespaces keep the machine's name and addresses out of the certificates and the store. The
// keys in the data directory are generated for the fixture and protect nothing.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { archiveFixture, base64, readStore, startFixtureServer } from './server.ts';

const [checkout, commit] = process.argv.slice(2);
const main = resolve(checkout, 'dist/bundle/frontdesk/main.js');
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-record-'));
const fiftyYearsInSeconds = 50 * 365 * 86_400;
const objectPaths = [];
const revisions = [];

async function succeed(request) {
  const { code, text, json } = await request;
  assert(code < 300, text);
  return json;
}

async function create({ api }, path, name, fields = {}) {
  await succeed(api.post(path, { metadata: { name }, ...fields }));
  objectPaths.push(`${path}/${name}`);
}

async function writeObjects(server, namespace) {
  const inCore = (plural) => `/api/v1/namespaces/${namespace}/${plural}`;
  const inGroup = (version, plural) => `/apis/${version}/namespaces/${namespace}/${plural}`;
  const podSpec = { containers: [{ name: 'web', image: 'nginx' }] };
  const labels = { app: 'web' };
  await create(server, '/api/v1/namespaces', namespace);
  await create(server, inCore('secrets'), 'password', { stringData: { password: 'größe' } });
  await create(server, inCore('configmaps'), 'large', { data: { a: 'x'.repeat(100_000) } });
  await create(server, inCore('serviceaccounts'), 'robot');
  await create(server, inCore('pods'), 'web', { spec: podSpec });
  await create(server, inCore('services'), 'web', {
    spec: { type: 'NodePort', ports: [{ port: 80 }] },
  });
  await create(server, inGroup('apps/v1', 'deployments'), 'web', {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
  });
  await create(server, inGroup('coordination.k8s.io/v1', 'leases'), 'leader', {
    spec: { holderIdentity: 'a', renewTime: '2026-01-02T03:04:05.678901Z' },
  });

  const group = `${namespace}.example.com`;
  const schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  await create(
    server,
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    `widgets.${group}`,
    {
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: [
          { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
        ],
      },
    },
  );
  const widgets = inGroup(`${group}/v1`, 'widgets');
  while ((await server.api.get(widgets)).code !== 200);
  await create(server, widgets, 'one', { apiVersion: `${group}/v1`, kind: 'Widget', size: 1.5 });

  const settings = `${inCore('configmaps')}/settings`;
  await create(server, inCore('configmaps'), 'settings');
  for (const step of ['1', '2', '3']) {
    const body = { metadata: { name: 'settings' }, data: { step } };
    revisions.push((await succeed(server.api.put(settings, body))).metadata.resourceVersion);
  }
  await succeed(server.api.post(inCore('configmaps'), { metadata: { name: 'deleted' } }));
  await succeed(server.api.delete(`${inCore('configmaps')}/deleted`));
}

/** Issues every kind of key, lease and auth command, including the ones that undo others. */
async function writeKeys({ etcd }, name, leaseId) {
  const key = (suffix) => base64(`/${name}/${suffix}`);
  await etcd('lease/grant', { ID: leaseId, TTL: fiftyYearsInSeconds });
  await etcd('kv/put', { key: key('leased'), value: base64('v'), lease: leaseId });
  await etcd('lease/grant', { ID: leaseId + 1, TTL: 1000 });
  await etcd('kv/put', { key: key('revoked'), lease: leaseId + 1 });
  await etcd('lease/revoke', { ID: leaseId + 1 });
  await etcd('kv/txn', {
    compare: [{ key: key('binary'), target: 'CREATE', result: 'EQUAL', create_revision: 0 }],
    success: [
      { request_put: { key: key('binary'), value: base64([0, 255, 128]) } },
      { request_put: { key: key('deleted') } },
    ],
  });
  await etcd('kv/deleterange', { key: key('d'), range_end: key('e') });

  const perm = { permType: 'READWRITE', key: key(''), range_end: base64(`/${name}0`) };
  for (const each of [name, 'temporary']) {
    await etcd('auth/role/add', { name: each });
    await etcd('auth/role/grant', { name: each, perm });
    await etcd('auth/user/add', { name: each, password: 'initial' });
    await etcd('auth/user/grant', { user: each, role: each });
  }
  await etcd('auth/user/changepw', { name, password: `${name}-password` });
  await etcd('auth/role/revoke', { role: 'temporary', key: perm.key, range_end: perm.range_end });
  await etcd('auth/user/revoke', { name: 'temporary', role: 'temporary' });
  await etcd('auth/user/delete', { name: 'temporary' });
  await etcd('auth/role/delete', { role: 'temporary' });
}

const first = await startFixtureServer(main, directory);
await writeObjects(first, 'applied');
await writeKeys(first, 'applied', 100);
await first.stop();
const database = join(directory, 'data/member/snap/db');
cpSync(database, join(directory, 'db'));

const second = await startFixtureServer(main, directory);
await writeObjects(second, 'tail');
await writeKeys(second, 'tail', 200);
await second.etcd('kv/compaction', { revision: revisions[1] });
const compactedRevision = revisions.shift();
const { status } = await succeed(
  second.api.post('/api/v1/namespaces/tail/serviceaccounts/robot/token', {
    spec: { expirationSeconds: fiftyYearsInSeconds },
  }),
);
const objects = {};
for (const path of objectPaths) objects[path] = await succeed(second.api.get(path));
revisions.push((await second.etcd('maintenance/status')).header.revision);
await second.etcd('auth/role/add', { name: 'root' });
await second.etcd('auth/user/add', { name: 'root', password: 'root-password' });
await second.etcd('auth/user/grant', { user: 'root', role: 'root' });
await second.etcd('auth/enable');
const store = await readStore(second, revisions);
await second.stop('SIGKILL');

// Restoring the earlier database leaves all writes of the second run in the WAL only, as after a
// crash that comes before the next flush.
cpSync(join(directory, 'db'), database);
rmSync(join(directory, 'data/kubeconfig'));
const expected = { store, objects, compactedRevision, token: status.token };
writeFileSync(join(directory, 'expected.json'), JSON.stringify(expected));
archiveFixture(`data-${commit}.tgz`, directory, ['data', 'expected.json']);
rmSync(directory, { recursive: true });
