import { StoreError } from '../../../../store/errors.ts';
import { startedCluster } from '../../../store-simulation/started-cluster.ts';

/** Grants a lease of 2 s, and after `idleMs` makes the leader's next WAL write take 1.5 s. */
async function renewDuringSlowWrite(idleMs: number) {
  const { cluster, leader, runFor, settle, put } = await startedCluster();
  await settle(cluster.call(leader.id, (store) => store.grantLease(2, 7n)));
  await runFor(idleMs);
  leader.disk.extraSyncMs = 1_500;
  put(leader, 'key').catch(() => undefined);
  await runFor(100);
  return settle(cluster.call(leader.id, (store) => store.keepLeaseAlive(7n)));
}

it('a renewal that arrives in time succeeds, although the leader confirms it after the deadline', async () => {
  expect(await renewDuringSlowWrite(1_500)).toMatchObject({ ttlSeconds: 2 });
});

it('a renewal that arrives after the deadline fails', async () => {
  await expect(renewDuringSlowWrite(2_000)).rejects.toMatchObject({ code: 'lease-not-found' });
});

it('a lease expires after a renewal that the leader could not confirm', async () => {
  const { cluster, leader, runFor, settle } = await startedCluster();
  await settle(cluster.call(leader.id, (store) => store.grantLease(2, 7n)));
  const renew = () => settle(cluster.call(leader.id, (store) => store.keepLeaseAlive(7n)));
  jest
    .spyOn(leader.node.replica, 'confirmRead')
    .mockRejectedValueOnce(new StoreError('too-many-requests'));
  await expect(renew()).rejects.toMatchObject({ code: 'too-many-requests' });
  await runFor(2_000);
  await expect(renew()).rejects.toMatchObject({ code: 'lease-not-found' });
});

it('a leader that is cut off acknowledges no renewal', async () => {
  const { cluster, leader, followers, settle } = await startedCluster();
  await settle(cluster.call(leader.id, (store) => store.grantLease(60, 7n)));
  for (const { id } of followers) cluster.network.cut(id, leader.id);
  const renewal = cluster.call(leader.id, (store) => store.keepLeaseAlive(7n));
  await expect(settle(renewal)).rejects.toMatchObject({ code: 'timeout' });
});
