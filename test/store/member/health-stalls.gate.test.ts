// The health of a simulated member, whose request timeout is 7 s.
import { MemberHealth } from '../../../store/member/health.ts';
import { startedCluster } from '../../store-simulation/started-cluster.ts';

function monitor({ life }) {
  const causes = [];
  const onNotice = (_message, { cause = 'none' }) => causes.push(cause);
  const health = new MemberHealth(life.node.replica, { electionMs: 1_000, onNotice });
  void health.run(life.process.clock, life.died.signal);
  return causes;
}

/** Keeps the follower's disk busy, and reads through it twice a second. */
async function loadSlowFollower(syncMs: number) {
  const { world, leader, followers, runFor, put } = await startedCluster();
  const [slow] = followers;
  slow.disk.extraSyncMs = syncMs;
  const load = { served: 0, failed: 0 };
  const send = async () => {
    world.schedule(500, send);
    await put(leader, 'key');
    await slow.node.replica.confirmRead().then(
      () => load.served++,
      () => load.failed++,
    );
  };
  void send();
  return { load, runFor, causes: monitor(slow) };
}

it('a WAL write that outlasts the request timeout is reported until it ends', async () => {
  const { leader, followers, runFor, settle, put } = await startedCluster();
  await runFor(500);
  const causes = monitor(followers[0]);
  followers[0].disk.isHung = true;
  await settle(put(leader, 'key'));
  await runFor(6_500);
  expect(causes).toEqual([]);
  await runFor(1_500);
  expect(causes).toEqual(['wal']);
  followers[0].disk.heal();
  await runFor(1_000);
  expect(causes).toEqual(['wal', 'none']);
});

it('a slow member that serves its reads is healthy', async () => {
  const { load, runFor, causes } = await loadSlowFollower(2_000);
  await runFor(20_000);
  expect({ causes, failed: load.failed }).toEqual({ causes: [], failed: 0 });
  expect(load.served).toBeGreaterThan(30);
});

it('a member whose reads keep failing is unhealthy, also without clients, until a read succeeds', async () => {
  const { cluster, leader, followers, runFor } = await startedCluster();
  const [follower] = followers;
  const causes = monitor(follower);
  // The follower still hears from its leader, so it knows of no other problem.
  cluster.network.cut(follower.id, leader.id);
  const read = follower.node.replica.confirmRead().catch(({ code }) => code);
  await runFor(20_000);
  expect({ causes, read: await read }).toEqual({ causes: ['read'], read: 'timeout' });
  cluster.network.heal();
  await runFor(1_000);
  expect(causes).toEqual(['read', 'none']);
});

it('a member that lags is unhealthy only if it applies nothing for four request timeouts', async () => {
  const { leader, followers, runFor, settle, put } = await startedCluster();
  jest.spyOn(followers[0].node.replica, 'commitIndex', 'get').mockReturnValue(1_000);
  const causes = monitor(followers[0]);
  await runFor(3_000);
  await settle(put(leader, 'key'));
  await runFor(27_500);
  expect(causes).toEqual([]);
  await runFor(1_500);
  expect(causes).toEqual(['apply']);
});

it('a leader whose only problem is its reads keeps its leadership', async () => {
  const { leader, runFor } = await startedCluster();
  const { replica } = leader.node;
  jest.spyOn(replica, 'readProgress', 'get').mockReturnValue(0);
  const causes = monitor(leader);
  await runFor(9_000);
  expect({ causes, isLeader: replica.isLeader }).toEqual({ causes: ['read'], isLeader: true });
});
