// The transfer of leadership before a graceful stop.
import { startedCluster } from './started-cluster.ts';

// The leader checks its quorum once per election timeout, and hears nothing for a while afterwards.
it('a leader with distant followers hands over at any moment of its quorum check', async () => {
  const { cluster, runFor, settle, start } = await startedCluster();
  cluster.network.extraDelayMs = 170;
  for (let ticks = 0; ticks < 10; ticks++) {
    const replica = cluster.leader!;
    const leader = cluster.machines.get(replica.identity.memberId)!;
    await runFor(1_000, () => replica.electionTimer.elapsedMs === ticks * 100);
    await settle(leader.stop());
    expect({ ticks, isHandedOver: cluster.leader !== undefined }).toEqual({
      ticks,
      isHandedOver: true,
    });
    await start(leader);
  }
});

it.each([0, 1])('a leader does not hand over to follower %d, which has crashed', async (index) => {
  const { cluster, leader, followers, runFor, settle } = await startedCluster();
  await runFor(500);
  followers[index].kill();
  await settle(leader.stop());
  expect(cluster.leader?.identity.memberId).toBe(followers[1 - index].id);
});

it.each([0, 1])(
  'a leader does not hand over to follower %d, whose log is shorter',
  async (index) => {
    const { cluster, leader, followers, runFor, settle, put } = await startedCluster();
    await runFor(500);
    followers[index].disk.extraSyncMs = 5_000;
    await settle(put(leader, 'key'));
    leader.node.replica.transferToBestVoter();
    await runFor(300);
    expect(cluster.leader?.identity.memberId).toBe(followers[1 - index].id);
  },
);

it('a leader hands over neither to a learner nor to a voter that is connected but silent', async () => {
  const { cluster, leader, followers, runFor } = await startedCluster();
  const [learner, silent] = followers.map(({ id }) => id);
  const { replica } = leader.node;
  cluster.network.cut(silent, leader.id);
  await runFor(1_500);
  const membership = { voters: [leader.id, silent], learners: [learner] };
  jest.spyOn(replica, 'membership', 'get').mockReturnValueOnce(membership);
  expect([replica.isLeader, replica.transferToBestVoter()]).toEqual([true, false]);
});
