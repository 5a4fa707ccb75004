// A server that was restored from a real cluster's snapshot, with its controllers running.
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseStoredObject, formatStoredValue } from '../../console/stored-value.ts';
import { bodyOf, encodeObject } from '../../apiserver/schema/protobuf/encode.ts';
import { realCluster } from '../support/stores/etcd-snapshot.ts';
import { clientOf, openBackupProcess } from '../support/servers/opened-backup.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';

const folder = fs.mkdtempSync(join(tmpdir(), 'frontdesk-restored-'));
const lists = realCluster.lists();
const shop = '/api/v1/namespaces/shop';
let server: ServerProcess;
let client: ReturnType<typeof clientOf>;

beforeAll(async () => {
  const [file, dataDir] = [join(folder, 'snapshot.db'), join(folder, 'data')];
  fs.writeFileSync(file, realCluster.snapshot());
  expect(await runCommand(['snapshot', 'restore', file, `--data-dir=${dataDir}`])).toMatchObject({
    code: 0,
  });
  const flag = `--encryption-provider-config=${realCluster.encryptionConfig}`;
  server = await ServerProcess.start([flag], dataDir);
  client = clientOf(server.kubeconfigPath);
});
afterAll(async () => {
  client.agent.destroy();
  await server.stop();
  fs.rmSync(folder, { recursive: true });
});

it.each([
  '/api/v1/nodes',
  '/api/v1/pods',
  '/api/v1/secrets',
  '/api/v1/services',
  '/apis/apps/v1/statefulsets',
  '/apis/example.com/v1/widgets',
])('detects the key layout and lists %s', async (path) => {
  expect((await client.send(path)).json.items).toEqual(lists[path]);
});

it.each([
  `${shop}/secrets/password`,
  `${shop}/pods/single`,
  `${shop}/services/lb`,
  '/apis/apps/v1/namespaces/shop/statefulsets/db',
  '/apis/apps/v1/namespaces/shop/deployments/web',
  '/apis/batch/v1/namespaces/shop/jobs/once',
])('keeps %s on an update without changes, and patches it', async (path) => {
  const { json: before } = await client.send(path);
  expect((await client.send(path, 'PUT', before)).json).toEqual(before);
  const { json: after } = await client.send(path, 'PATCH', { metadata: { labels: { new: 'x' } } });
  expect(after).toHaveProperty('metadata.labels.new', 'x');
  expect({ ...after, metadata: {} }).toEqual({ ...before, metadata: {} });
});

it('uses the detected layout for past revisions', async () => {
  const { resourceVersion } = (await client.send('/api/v1/nodes')).json.metadata;
  const { json } = await client.send(`/at/${resourceVersion}/api/v1/nodes`);
  expect(json.items).toEqual(lists['/api/v1/nodes']);
});

it('sends the deletion of a protobuf object to watchers', async () => {
  const { resourceVersion } = (await client.send(`${shop}/configmaps`)).json.metadata;
  const watch = await client.stream(
    `${shop}/configmaps?watch=1&resourceVersion=${resourceVersion}`,
  );
  const next = once(createInterface({ input: watch }), 'line');
  await client.send(`${shop}/configmaps/settings`, 'DELETE');
  expect(JSON.parse((await next)[0] as string)).toMatchObject({
    type: 'DELETED',
    object: { data: { color: 'blue' } },
  });
  watch.destroy();
});

it("honors the cluster's allocations and keeps its node port bitmap up to date", async () => {
  const create = (nodePort: number, clusterIP?: string) =>
    client.send(`${shop}/services`, 'POST', {
      metadata: { generateName: 'new-' },
      spec: { type: 'NodePort', clusterIP, ports: [{ port: 80, nodePort }] },
    });
  const isInBitmap = async (port: number) => {
    const { json } = await client.send('/inspect/v1/keys?prefix=/registry/ranges/servicenodeports');
    const [{ value }] = json['keys'] as [{ value: { data: string } }];
    const bits = BigInt(`0x${Buffer.from(value.data, 'base64').toString('hex')}`);
    return ((bits >> BigInt(port - 30_000)) & 1n) === 1n;
  };
  expect((await create(30_080)).json.message).toContain('port is already allocated');
  expect((await create(30_081)).json.message).toContain('port is already allocated');
  expect((await create(30_082, '10.0.0.50')).json.message).toContain('IP is already allocated');
  expect([await isInBitmap(30_080), await isInBitmap(30_082)]).toEqual([true, false]);
  expect((await create(30_082)).code).toBe(201);
  await client.send(`${shop}/services/web`, 'DELETE');
  expect([await isInBitmap(30_080), await isInBitmap(30_082)]).toEqual([false, true]);
  expect((await create(30_080, '10.0.0.50')).code).toBe(201);
});

it('is not opened as a backup while it runs', async () => {
  const { code, stderr } = await runCommand(['open', server.dataDir]);
  expect([code, stderr]).toEqual([1, expect.stringContaining('in use by a running frontdesk')]);
});

it('is opened as a backup once it has stopped', async () => {
  await client.send(`${shop}/configmaps`, 'POST', { metadata: { name: 'last' } });
  const { items } = (await client.send(`${shop}/configmaps`)).json;
  await server.stop();
  const database = () => fs.readFileSync(join(server.dataDir, 'member', 'snap', 'db'));
  const before = database();
  const opened = await openBackupProcess([server.dataDir]);
  const { json } = await opened.send(`${shop}/configmaps`);
  expect(await opened.stop()).toBe(0);
  expect(json.items).toEqual(items);
  expect(database().equals(before)).toBe(true);
});

it('shows a protobuf value as an object in the console', () => {
  const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } };
  const value = bodyOf(encodeObject(object)!);
  expect(parseStoredObject(value)).toEqual(object);
  expect(formatStoredValue(value)).toContain('kind: Secret\n');
});
