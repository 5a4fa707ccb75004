// Tests leader election, and writes that are in flight when the leader is lost.
import type { TxnResult } from '../../store/kv.ts';
import { Cluster } from './cluster.ts';
import { World } from './world.ts';

const put = { type: 'put', key: Buffer.from('a'), value: Buffer.from('1') } as const;
const txn = { compare: [], success: [put], failure: [] };
/** The members' election timeout, as set in node.ts. */
const electionMs = 300;
/** The write deadline. An election takes at most 600 ms. */
const deadlineMs = 5_600;

describe('cluster startup', () => {
  it('elects a leader within one election timeout once a quorum is reachable', async () => {
    const world = new World(1);
    const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1 });
    cluster.startAll();
    await world.run(electionMs, () => cluster.leader !== undefined);
    expect(cluster.leader).toBeDefined();
    for (const machine of cluster.running) machine.kill();
  });
});

describe('a leader with a slow disk', () => {
  it('stays leader while fsyncs take longer than the election timeout', async () => {
    const world = new World(1);
    const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1 });
    cluster.startAll();
    await world.run(5_000, () => cluster.leader?.isLeading === true);
    const leader = cluster.leader!;
    const { term } = leader;
    const id = leader.identity.memberId;
    cluster.machines.get(id)!.disk.slowness = 390;
    for (let i = 0; i < 20; i++) {
      let isDone = false;
      void cluster.call(id, (store) => store.txn(txn)).then(() => (isDone = true));
      await world.run(world.nowMs + deadlineMs, () => isDone);
    }
    expect({ leader: cluster.leader?.identity.memberId, term: leader.term }).toEqual({
      leader: id,
      term,
    });
    for (const machine of cluster.running) machine.kill();
  });
});

describe('a write whose leader is lost', () => {
  it.each(['through a follower', 'through the leader itself'] as const)(
    '%s is applied exactly once by the next leader, well before its deadline',
    async (route) => {
      const world = new World(1);
      const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1 });
      const { network, initialMembers } = cluster;
      cluster.startAll();
      await world.run(5_000, () => cluster.leader?.isLeading === true);
      await world.run(world.nowMs + 500);
      const lost = cluster.leader!.identity.memberId;
      const follower = initialMembers.find((id) => id !== lost)!;
      // The leader appends the write to its log but cannot replicate it.
      for (const id of initialMembers) if (id !== lost) network.cut(lost, id);
      const sentMs = world.nowMs;
      let response: TxnResult | undefined;
      const pending = cluster
        .call(route === 'through a follower' ? follower : lost, (store) => store.txn(txn))
        .then((result) => {
          response = result;
        });
      // The others elect a new leader before the partition heals.
      await world.run(
        sentMs + deadlineMs / 2,
        () => cluster.leader !== undefined && cluster.leader.identity.memberId !== lost,
      );
      network.heal();
      await world.run(sentMs + deadlineMs / 2, () => response !== undefined);
      expect(response).toMatchObject({ revision: 2 });
      await pending;
      await world.run(world.nowMs + deadlineMs);
      expect(world.failure).toBeUndefined();
      for (const { node } of cluster.running)
        expect(node!.machine.reader.range(put).kvs).toMatchObject([{ version: 1 }]);
      for (const machine of cluster.running) machine.kill();
    },
  );
});
