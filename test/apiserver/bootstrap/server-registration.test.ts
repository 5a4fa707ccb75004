// test/e2e/kubernetes-service.gate.test.ts covers leases that expire, with real processes.
import { ServerRegistration } from '../../../apiserver/bootstrap/server-registration.ts';
import { put } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

function createCluster() {
  const store = openInMemoryStore();
  onTestFinished(() => store.close());
  const cluster = {
    store,
    clock: new SteppedClock(),
    isShared: true,
    canServe: true,
    published: [],
    start,
  };
  async function start(port) {
    const registration = new ServerRegistration({
      store,
      clock: cluster.clock,
      keyRoot: '/registry',
      self: { ip: '192.0.2.1', port },
      isShared: async () => cluster.isShared,
      canServe: () => cluster.canServe,
      publish: async (servers) => void cluster.published.push(servers.map((s) => s.port).sort()),
      onError: (error) => cluster.published.push(error),
    });
    onTestFinished(() => registration.withdraw());
    await registration.start();
    return registration;
  }
  return cluster;
}

it('a server that is alone stores nothing until a member is added', async () => {
  const cluster = createCluster();
  cluster.isShared = false;
  const { revision } = await cluster.store.status();
  const registration = await cluster.start(1);
  await cluster.clock.settle(1_000);
  expect(await registration.liveServers()).toEqual([{ ip: '192.0.2.1', port: 1 }]);
  expect([(await cluster.store.status()).revision, cluster.published]).toEqual([revision, []]);
  cluster.isShared = true;
  await cluster.clock.settle(1_000);
  await until(() => cluster.published.length > 0);
  expect(cluster.published).toEqual([[1]]);
});

it('a server publishes only after a change, so it does not fight a leader of release 0.3.0', async () => {
  const cluster = createCluster();
  await cluster.start(1);
  for (let second = 0; second < 30; second++) await cluster.clock.settle(1_000);
  expect(cluster.published).toEqual([[1]]);
});

it('a server that stops publishes the others, unless it is the last', async () => {
  const cluster = createCluster();
  const [first, second] = [await cluster.start(1), await cluster.start(2)];
  await first.withdraw();
  await second.withdraw();
  expect(cluster.published).toEqual([[1], [1, 2], [2]]);
});

it('a server that cannot serve neither renews nor restores its registration', async () => {
  const cluster = createCluster();
  const renew = jest.spyOn(cluster.store, 'keepLeaseAlive');
  await cluster.start(1);
  cluster.canServe = false;
  const range = { key: Buffer.from('/registry/.apiservers/'), end: Buffer.from('/registry/.b') };
  const [{ lease }] = (await cluster.store.range(range)).kvs;
  await cluster.store.revokeLease(lease);
  for (let second = 0; second < 5; second++) await cluster.clock.settle(1_000);
  expect([renew.mock.calls, (await cluster.store.range(range)).kvs]).toEqual([[], []]);
  cluster.canServe = true;
  await cluster.clock.settle(1_000);
  await until(() => cluster.published.length > 1);
  expect(cluster.published).toEqual([[1], [1]]);
});

it('a registration without a lease, as etcdctl make-mirror copies it, is ignored', async () => {
  const cluster = createCluster();
  await put(cluster.store, '/registry/.apiservers/abc', '{"ip":"192.0.2.9","port":9}');
  await cluster.start(1);
  expect(cluster.published).toEqual([[1]]);
});
