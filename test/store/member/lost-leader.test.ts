// Tests requests that are forwarded to a leader just as it fails.
import { afterAll, expect, it } from '@jest/globals';
import { FaultInjector } from '../../../store/fault-injection.js';
import { fastClock, TestNodes } from './test-nodes.js';

const nodes = new TestNodes();
afterAll(() => nodes.close());

it('a follower retries a lease renewal with the next leader', async () => {
  await nodes.allocateUrls('a', 'b', 'c');
  const faultInjectors = new Map(
    ['a', 'b', 'c'].map((name) => [name, new FaultInjector(fastClock)]),
  );
  const initialCluster = nodes.cluster('a', 'b', 'c');
  await Promise.all(
    [...faultInjectors].map(([name, own]) =>
      nodes.start(name, { initialCluster, faultInjector: own }),
    ),
  );
  const [leader, other] = [await nodes.leader(), await nodes.follower()];
  const { id } = await other.store.grantLease(600);
  // The leader stops receiving requests, as if it had just died.
  faultInjectors.get(leader.name)!.isCutOff = true;
  expect(await other.store.keepLeaseAlive(id)).toMatchObject({ id, ttlSeconds: 600 });
  expect(await other.store.leases()).toEqual([id]);
}, 60_000);
