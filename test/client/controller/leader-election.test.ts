// The safety rules of the election, on a fake clock and the in-process client.
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals';
import { LeaderElection } from '../../../client/controller/leader-election.js';
import { kinds } from '../../../client/index.js';
import { startCluster } from '../../../cluster/index.js';
import { onTestFinished } from '../../support/cleanup.js';
import { until } from '../../support/until.js';
import { ManualClock } from '../list-watch/manual-clock.js';

let cluster, client;
beforeAll(async () => {
  cluster = await startCluster();
  client = cluster.client();
});
afterAll(() => cluster.stop());
beforeEach(() => cluster.reset());

const readHolder = async () =>
  (await client.get({ ...kinds.Lease, name: 'test' })).spec.holderIdentity;

function startReplica(identity, options = {}) {
  const clock = new ManualClock();
  const stop = new AbortController();
  const replica = { isLeader: false, reports: [], attemptAt };
  const report = (it) => replica.reports.push(it.message ?? it);
  const deps = { client, clock, onError: report, onLost: report, onStandby: report };
  const election = new LeaderElection({ name: 'test', identity, ...options }, deps);
  const running = election.acquire(stop.signal).then(() => {
    replica.isLeader = true;
    return election.keepRenewing(stop.signal);
  });
  onTestFinished(async () => {
    stop.abort();
    await running.catch(() => undefined);
    election.close();
  });

  /** Ends the wait between two attempts, which is the only timer of two seconds or less. */
  async function attemptAt(nowMs) {
    const isWait = (delayMs) => delayMs <= 2000;
    await until(() => clock.has(isWait));
    clock.nowMs = nowMs;
    clock.fire(isWait);
    await until(() => clock.has(isWait));
  }
  return replica;
}

it('a candidate never takes a Lease that is being renewed, and takes it when the renewals end', async () => {
  const leader = startReplica('leader');
  await until(() => leader.isLeader);
  const candidate = startReplica('candidate');
  // This is four times the duration of the Lease.
  for (let nowMs = 6000; nowMs <= 60_000; nowMs += 6000) {
    await leader.attemptAt(nowMs);
    await candidate.attemptAt(nowMs);
    expect([candidate.isLeader, await readHolder()]).toEqual([false, 'leader']);
  }
  await candidate.attemptAt(74_999);
  expect([candidate.isLeader, await readHolder()]).toEqual([false, 'leader']);
  await candidate.attemptAt(75_000);
  expect([candidate.isLeader, await readHolder()]).toEqual([true, 'candidate']);
  expect(leader.reports).toEqual([]);
  expect(candidate.reports).toEqual([expect.stringContaining('which leader holds')]);
});

it('a duration with a fraction of a second is rounded up, so that no candidate takes over early', async () => {
  const leader = startReplica('leader', { leaseDurationMs: 10_400, renewDeadlineMs: 10_200 });
  await until(() => leader.isLeader);
  const { spec } = await client.get({ ...kinds.Lease, name: 'test' });
  expect(spec.leaseDurationSeconds).toBe(11);
});
