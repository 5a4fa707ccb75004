import { expect, it } from '@jest/globals';
import { startedCluster } from '../../../store-simulation/started-cluster.js';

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
