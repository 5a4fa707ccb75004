// One scenario for each condition of a repair. repair.test.ts runs them, and each must fail with its
// mutant from mutants/repair-mutants.ts.
import assert from 'node:assert/strict';
import { writeHistoryFile } from '../../store/consensus/wal/history-file.ts';
import { openCluster } from './started-cluster.ts';

/** Runs `play` on three started members, of which `a` is the leader. */
const scenario = (play) => async () => {
  const fixture = openCluster();
  const { cluster, runFor, settle, put } = fixture;
  const write = async (machine, ...keys) => {
    for (const key of keys) await settle(put(machine, key));
    await runFor(500);
  };
  const isolate = ({ id }) => {
    for (const other of cluster.machines.keys()) {
      cluster.network.cut(id, other);
      cluster.network.cut(other, id);
    }
  };
  const restartDamaged = async (machine) => {
    machine.kill();
    machine.storage.damage();
    machine.start();
    await runFor(60_000, () => machine.node !== undefined || machine.life === undefined);
  };
  const has = async (machine, key) => {
    await runFor(20_000, () => machine.node?.replica.hasLeader === true);
    const read = cluster.call(machine.id, (store) => store.range({ key: Buffer.from(key) }));
    return (await settle(read)).kvs.length > 0;
  };
  try {
    await fixture.start(...cluster.machines.values());
    await runFor(500);
    const a = cluster.machines.get(cluster.leader.identity.memberId);
    const [b, c] = cluster.running.filter((machine) => machine !== a);
    await play({ ...fixture, a, b, c, write, isolate, restartDamaged, has });
  } finally {
    fixture.close();
  }
};

function assertRefused(machine, reason) {
  assert.match(machine.refusal?.message ?? 'it was repaired', reason);
  assert(machine.storage.needsRepair, 'the damaged database was replaced');
}

const keys = (count) => Array.from({ length: count }, (_, i) => `key${i}`);

export const repairScenarios = {
  'keeps an acknowledged entry that the source lacks': scenario(
    async ({ cluster, a, b, c, write, isolate, restartDamaged, has }) => {
      isolate(c);
      await write(a, 'precious');
      a.kill();
      cluster.network.heal();
      await restartDamaged(b);
      assert(await has(b, 'precious'), 'an acknowledged write is lost');
    },
  ),

  'keeps its vote': scenario(
    async ({ cluster, a, b, c, write, restartDamaged, settle, runFor }) => {
      c.kill();
      await settle(a.node.replica.transferLeader(b.id));
      const { term } = a.node.replica;
      a.kill();
      c.start();
      await write(b, 'later');
      await restartDamaged(a);

      // A second candidate of that term asks for the vote that went to b.
      b.kill();
      const votes = [];
      cluster.network.onSend = (message) => {
        if (message.type === 'vote-reply' && message.term === term) votes.push(message.granted);
      };
      const request = { type: 'vote', from: c.id, to: a.id, term, lastIndex: 99, lastTerm: term };
      cluster.network
        .transportOf(c.id, c.life.process)
        .send([{ ...request, transfer: true, commit: 0, commitTerm: 0 }]);
      await runFor(300);
      assert.deepEqual(votes, [false], 'the member votes twice in one term');
    },
  ),

  "enters the snapshot's term": scenario(async ({ a, b, c, write, restartDamaged, runFor }) => {
    a.kill();
    await runFor(5_000);
    await write(b, 'later');
    // A leader's heartbeat would correct the term.
    [b, c].find(({ node }) => node.replica.isLeader).kill();
    await restartDamaged(a);
    assert(a.node.replica.term >= a.node.machine.appliedTerm, "the term is below the log's");
  }),

  'drops uncommitted entries that conflict with the snapshot': scenario(
    async ({ cluster, a, b, put, write, isolate, restartDamaged, has, runFor }) => {
      isolate(a);
      for (const key of keys(8)) {
        put(a, key).catch(() => undefined);
        await runFor(20);
      }
      await runFor(5_000);
      await write(b, 'committed');
      cluster.network.heal();
      await restartDamaged(a);
      assert.deepEqual([await has(a, 'committed'), await has(a, 'key7')], [true, false]);
    },
  ),

  'refuses a snapshot from before its log': scenario(
    async ({ cluster, a, b, c, put, settle, runFor, isolate, restartDamaged }) => {
      // A snapshot makes b's log start at an entry that c has saved, but does not know as committed.
      b.kill();
      await settle(put(a, 'last'));
      isolate(c);
      await runFor(500);
      await restartDamaged(b);
      a.kill();
      cluster.network.heal();
      await restartDamaged(b);
      assertRefused(b, /it is behind the start/);
    },
  ),

  'refuses a snapshot that its sender cannot verify': scenario(
    async ({ a, b, c, write, restartDamaged }) => {
      await write(a, 'precious');
      c.kill();
      a.storage.damage();
      await restartDamaged(b);
      assertRefused(b, /its database is damaged too/);
    },
  ),

  'refuses a peer that has started again without data': scenario(
    async ({ cluster, a, b, c, write, restartDamaged }) => {
      await write(a, 'precious');
      b.kill();
      c.kill();
      cluster.wipe(a.id).start();
      await restartDamaged(b);
      assertRefused(b, /its data has a different history/);
    },
  ),

  'refuses a snapshot that contradicts a committed entry': scenario(
    async ({ cluster, a, b, c, start, write, restartDamaged, settle }) => {
      await write(a, ...keys(12));
      b.kill();
      const others = [a, c].map(({ id }) => cluster.wipe(id));
      await start(...others);
      for (const { id } of [...others, ...others]) await settle(cluster.leader.transferLeader(id));
      await write(others[0], 'other');
      // A majority that was started from old copies has another log, but the same history ID.
      const { life, node } = others[0];
      writeHistoryFile(b.disk.mount(life.process), node.machine.members.announcedHistory);
      await restartDamaged(b);
      assertRefused(b, /its data has a different history/);
    },
  ),
};
