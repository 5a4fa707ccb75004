// Tests the state that a member recovers when it restarts.
import { encodeConfChange } from '../../store/consensus/raft/membership.ts';
import { encodeCounter } from '../../store/backend/backend.ts';
import { indexKey, termKey } from '../../store/backend/write-buffer.ts';
import { Wal } from '../../store/consensus/wal/wal.ts';
import { Cluster } from './cluster.ts';
import { SimulatedDisk } from './disk.ts';
import { Machine } from './machine.ts';
import { changeOf, initialMemberWrites } from './members.ts';
import { Network } from './network.ts';
import { openNode } from './node.ts';
import { Process } from './process.ts';
import { SimulatedBackendStorage } from './backend-storage.ts';
import { World } from './world.ts';
import { Scheduler } from '../../runtime/scheduler/scheduler.ts';

const identity = { clusterId: 1n, memberId: 1n };
const voters = [1n, 2n, 3n];

describe('a restarted member', () => {
  it('exits with an explanation when its data directory lacks entries that it acknowledged', async () => {
    const world = new World(1);
    const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1 });
    cluster.startAll();
    await world.run(5_000, () => cluster.leader?.isLeading === true);
    const leader = cluster.leader!;
    const put = { type: 'put', key: Buffer.from('a'), value: Buffer.from('1') } as const;
    const txn = { compare: [], success: [put], failure: [] };
    const written = cluster.call(leader.identity.memberId, (store) => store.txn(txn));
    const isEverywhere = (): boolean =>
      cluster.running.every(({ node }) => node?.replica.appliedIndex === leader.commitIndex);
    await world.run(10_000, () => leader.commitIndex > 2 && isEverywhere());
    await written;

    const id = cluster.initialMembers.find((each) => each !== leader.identity.memberId)!;
    cluster.machines.get(id)!.kill();
    const identity = { clusterId: leader.identity.clusterId, memberId: id };
    const { initialMembers: voters } = cluster;
    const emptied = new Machine(world, cluster.network, {
      id,
      clock: { rate: 1, wallOffsetMs: 0 },
      start: { type: 'bootstrap', identity, voters, writes: initialMemberWrites(voters) },
      syncMs: 1,
    });
    emptied.start();
    await world.run(world.nowMs + 5_000);
    expect(world.failure?.message).toMatch(
      /counts on entry \d+ of this member, whose log ends at 1: the data directory is missing entries .* add it again/,
    );
    for (const machine of cluster.running) machine.kill();
  });

  it('catches up if it is reopened at once while it receives a snapshot', async () => {
    const world = new World(1);
    const cluster = new Cluster(world, { initialMembers: 3, maxDrift: 0, syncMs: 1 });
    cluster.startAll();
    await world.run(5_000, () => cluster.leader?.isLeading === true);
    const leader = cluster.leader!;
    const id = cluster.initialMembers.find((each) => each !== leader.identity.memberId)!;
    const machine = cluster.machines.get(id)!;
    machine.kill();
    while (leader.logFirstIndex < 10) {
      const put = { type: 'put', key: Buffer.from('a'), value: Buffer.alloc(300) } as const;
      void leader.propose({ type: 'txn', txn: { compare: [], success: [put], failure: [] } });
      await world.run(world.nowMs + 50);
    }
    // The next chunk then arrives after the old replica has closed its backend.
    cluster.network.faults = { ...cluster.network.faults, usualMs: 30 };
    let isReceiving = false;
    const mount = machine.storage.mount.bind(machine.storage);
    machine.storage.mount = (process) => {
      const storage = mount(process);
      return { ...storage, stage: () => ((isReceiving = true), storage.stage()) };
    };
    machine.start();
    await world.run(world.nowMs + 5_000, () => isReceiving);
    expect(isReceiving).toBe(true);
    void machine.reopen();
    await world.run(world.nowMs + 10_000);
    expect(world.failure).toBeUndefined();
    expect(machine.node?.replica.appliedIndex).toBe(leader.commitIndex);
    for (const each of cluster.running) each.kill();
  });

  it('recovers the membership from its backend even if the WAL does not mark it committed', async () => {
    const world = new World(1);
    const process = new Process(world, { rate: 1, wallOffsetMs: 0 });
    const disk = new SimulatedDisk({
      random: world.random,
      syncMs: 1,
      onPowerCut: () => undefined,
    });
    const storage = new SimulatedBackendStorage(world.random, 1);
    const mark = { index: 1, term: 1, membership: { voters, learners: [] } };
    const log = new Wal(disk.mount(process), { identity, start: mark });
    const data = encodeConfChange(changeOf('add-learner', 4n));
    const change = { index: 2, term: 1, type: 'conf-change', data } as const;
    const saved = log.save({ hardState: { term: 1, vote: 0n, commit: 1 }, entries: [change] });
    const backend = await storage.mount(process).open();
    const committed = backend.commit([
      ...initialMemberWrites([...voters, 4n]),
      { bucket: 'meta', key: indexKey, value: encodeCounter(2) },
      { bucket: 'meta', key: termKey, value: encodeCounter(1) },
    ]);
    await world.run(100);
    await Promise.all([saved, committed]);

    const node = await openNode(
      {
        disk: disk.mount(process),
        backendStorage: storage.mount(process),
        transport: new Network(world).transportOf(1n, process),
        clock: process.clock,
        random: world.random.next,
        scheduler: new Scheduler((task) => {
          process.later(0, task);
        }),
        fatal: (error) => {
          world.fail(error);
        },
      },
      { type: 'bootstrap', identity, voters, writes: [] },
    );
    await world.run(world.nowMs + 10);
    expect(world.failure).toBeUndefined();
    expect(node.replica.membership).toEqual({ voters, learners: [4n] });
    process.kill();
  });
});
