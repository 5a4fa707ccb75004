// What a write rests on and brings along, decided in its own transaction: here a quota beside the claims of a Service and its
// living namespace, with many at a time.
import { expect, it } from '@jest/globals';
import { localClient } from '../../../apiserver/rest/local-client.js';
import { connectEtcd, prefixEnd, type KeyValueStore } from '../../../store/index.js';
import { describeWithEtcd } from '../../support/describe-with-etcd.js';
import { distant } from '../../support/distant-store.js';
import { EtcdProcess } from '../../support/etcd-process.js';
import { Desk } from '../../support/rest-fixture.js';

const alice = { name: 'alice', uid: '', groups: ['system:authenticated'], extra: {} };
/** With what it has counted so far: here is no controller that does. */
async function limit(desk: Desk, services: string): Promise<void> {
  const body = {
    metadata: { name: 'all' },
    spec: { hard: { services } },
    status: { hard: { services }, used: { services: '0' } },
  };
  const quota = { resource: 'resourcequotas', name: 'all', body };
  await desk.create(quota);
  await desk.ask('update', { ...quota, subresource: 'status' });
  await desk.settle();
}

async function createTooMany(
  around: (store: KeyValueStore) => KeyValueStore,
  max = 5,
): Promise<void> {
  const desk = await new Desk(undefined, around).open();
  const { store } = desk.deps;
  await limit(desk, String(max));
  const client = localClient(desk.deps, alice);
  const service = { apiVersion: 'v1', kind: 'Service', spec: { ports: [{ port: 80 }] } };
  const names = Array.from({ length: 2 * max }, (_, index) => `s${index}`);
  const creating = names.map((name) => client.create({ ...service, metadata: { name } }));
  const results = await Promise.allSettled(creating);
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(max);
  for (const result of results)
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ code: 403 });
  const key = Buffer.from('/registry/ipaddresses/');
  expect((await store.range({ key, end: prefixEnd(key), countOnly: true })).count).toBe(max);
  await desk.close();
}

it('a quota lets exactly so many pass, however many come at once', () => createTooMany(distant));

it('a quota lets hundreds pass at once', () => createTooMany((store) => store, 120));

describeWithEtcd('a quota over a real etcd', () => {
  it('lets exactly so many pass, too', async () => {
    const etcd = await EtcdProcess.start();
    const store = await connectEtcd({ endpoints: [etcd.endpoint] });
    await createTooMany(() => store);
    await store.close();
    await etcd.stop();
  });
});
