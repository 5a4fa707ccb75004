// Checks that write preconditions and side effects share the transaction of the write. Concurrent
// Service creates combine a quota, a cluster IP allocation and a namespace check.
import { localClient } from '../../../apiserver/rest/local-client.ts';
import { connectEtcd, prefixEnd, type KeyValueStore } from '../../../store/index.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { withStoreLatency } from '../../support/stores/store-latency.ts';
import { EtcdProcess } from '../../support/programs/etcd-process.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const alice = { name: 'alice', uid: '', groups: ['system:authenticated'], extra: {} };
/** Creates a quota with its status, because no quota controller runs in this fixture. */
async function limit(fixture: RestFixture, services: string): Promise<void> {
  const body = {
    metadata: { name: 'all' },
    spec: { hard: { services } },
    status: { hard: { services }, used: { services: '0' } },
  };
  const quota = { resource: 'resourcequotas', name: 'all', body };
  await fixture.create(quota);
  await fixture.request('update', { ...quota, subresource: 'status' });
  await fixture.settle();
}

async function createTooMany(
  decorateStore: (store: KeyValueStore) => KeyValueStore,
  max = 5,
): Promise<void> {
  const fixture = await new RestFixture(undefined, decorateStore).open();
  const { store } = fixture.deps;
  await limit(fixture, String(max));
  const client = localClient(fixture.deps, alice);
  const service = { apiVersion: 'v1', kind: 'Service', spec: { ports: [{ port: 80 }] } };
  const names = Array.from({ length: 2 * max }, (_, index) => `s${index}`);
  const creating = names.map((name) => client.create({ ...service, metadata: { name } }));
  const results = await Promise.allSettled(creating);
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(max);
  for (const result of results)
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ code: 403 });
  const key = Buffer.from('/registry/ipaddresses/');
  expect((await store.range({ key, end: prefixEnd(key), countOnly: true })).count).toBe(max);
  await fixture.close();
}

it('a quota admits exactly its limit under concurrent creates', () =>
  createTooMany(withStoreLatency));

it('a quota admits 120 of 240 concurrent creates', () => createTooMany((store) => store, 120));

describeWithEtcd('a quota stored in etcd', () => {
  it('admits exactly its limit under concurrent creates', async () => {
    const etcd = await EtcdProcess.start();
    const store = await connectEtcd({ endpoints: [etcd.endpoint] });
    await createTooMany(() => store);
    await store.close();
    await etcd.stop();
  });
});
