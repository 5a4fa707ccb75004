// Tests a leader's timers, limits, transfers and membership changes (dissertation §3.10, §4, §6.2).
import { defaultSettings } from '../../../../console/lab/member.ts';
import {
  acceptance,
  append,
  change,
  changeEntry,
  entry,
  heartbeat,
  heartbeatReply,
  receiversOf,
  rejection,
  type ScriptedMember,
  snapshot,
  startLeader,
  startNewLeader,
  threeVoters,
} from './scripted-member.ts';

const { electionTicks } = defaultSettings;
const propose = ({ raft }: ScriptedMember, bytes = 1) => raft.propose(new Uint8Array(bytes));
const progressOf = ({ raft }: ScriptedMember, id: bigint) =>
  raft.progress().find(({ member }) => member === id);

describe('a leader', () => {
  it('sends heartbeats at each interval', () => {
    const leader = startLeader({ heartbeatTicks: 3 });
    expect(Array.from({ length: 6 }, () => leader.tick().length)).toEqual([0, 0, 2, 0, 0, 2]);
  });

  it('steps down after an election timeout in which only a learner responded', () => {
    const leader = startNewLeader({ membership: { ...threeVoters, learners: [4n] } });
    leader.tick(electionTicks - 1);
    leader.deliver(4n, heartbeatReply());
    expect(leader.raft.role).toBe('leader');
    expect(leader.raft.progress().map(({ silentTicks }) => silentTicks)).toEqual([9, 9, 0]);
    expect(leader.tick()).toEqual([]);
    expect(leader.raft).toMatchObject({ role: 'follower', term: 6, leader: 0n });
  });

  it.each([heartbeat(), append(1, 1), snapshot(1, 1)])(
    'aborts at a $type of its own term',
    (body) => {
      expect(() => startLeader().deliver(2n, body)).toThrow('at most one leader in a term');
    },
  );

  it('does not campaign', () => {
    const { raft } = startLeader();
    raft.campaign();
    raft.forceElection();
    expect(raft.takeReady()).toBeUndefined();
  });

  it('ignores responses from and reports about a member that it does not know', () => {
    const leader = startNewLeader();
    leader.step(9n, acceptance(2));
    leader.step(9n, heartbeatReply());
    leader.raft.reportSnapshot(9n);
    leader.raft.reportUnreachable(9n);
    expect(leader.raft.takeReady()).toBeUndefined();
  });

  it('accepts uncommitted proposals up to the limit, or one of any size', () => {
    const leader = startLeader({ maxUncommittedBytes: 10, entries: [entry(2, 2, 50)] });
    expect([4, 6, 1].map((bytes) => propose(leader, bytes))).toEqual([
      'accepted',
      'accepted',
      'backlog-full',
    ]);
    leader.settle();
    leader.deliver(2n, acceptance(5));
    expect([99, 1].map((bytes) => propose(leader, bytes))).toEqual(['accepted', 'backlog-full']);
  });

  it('defers a commit index until each follower is sent it', () => {
    const leader = startLeader();
    leader.propose();
    expect(leader.raft.hasDeferredCommit).toBe(false);
    for (const id of [2n, 3n]) leader.deliver(id, acceptance(3));
    leader.raft.announceCommit(3, 2n);
    expect(receiversOf('append', leader.settle())).toEqual([2n]);
    expect(leader.raft.hasDeferredCommit).toBe(true);
    leader.tick(2);
    expect(leader.raft.hasDeferredCommit).toBe(false);
  });

  it('appends an empty entry of its term, and then the proposals (Raft §8)', () => {
    const leader = startLeader();
    leader.propose(3);
    expect(leader.disk.entries(2, 4, Infinity)).toEqual([entry(2, 6), entry(3, 6, 3)]);
  });

  it('probes an unreachable follower even if there is nothing new to send', () => {
    const leader = startLeader();
    leader.raft.reportUnreachable(2n);
    expect(leader.settle()).toMatchObject([{ to: 2n, ...append(2, 6, [], 2) }]);
  });

  it('probes at the end of its log if the previous probe has been compacted', () => {
    const leader = startNewLeader();
    leader.deliver(3n, acceptance(2));
    leader.saveCheckpoint();
    leader.disk.compact(2);
    leader.tick();
    expect(leader.deliver(2n, heartbeatReply())[0]).toMatchObject({ to: 2n, prevIndex: 2 });
  });

  it('probes below a rejected index, whatever the hint says', () => {
    const leader = startNewLeader({ entries: [entry(2, 2), entry(3, 2)] });
    expect(leader.deliver(2n, rejection(3, 4, 6))).toMatchObject([{ prevIndex: 2 }]);
  });
});

describe('a leadership transfer', () => {
  it.each([1n, 4n, 9n])('to the leader, a learner or a stranger is ignored: member %s', (to) => {
    const leader = startLeader({ membership: { ...threeVoters, learners: [4n] } });
    expect(leader.deliver(2n, { type: 'transfer-leader', transferee: to })).toEqual([]);
    expect(propose(leader)).toBe('accepted');
  });

  it('sends TimeoutNow at each response of the transferee once it has the whole log', () => {
    const leader = startLeader();
    leader.propose();
    expect(leader.deliver(3n, { type: 'transfer-leader', transferee: 2n })).toEqual([]);
    for (const body of [acceptance(3), heartbeatReply()]) {
      expect(leader.deliver(2n, body)).toMatchObject([{ type: 'timeout-now', to: 2n }]);
      expect(leader.deliver(3n, body)).toEqual([]);
    }
  });

  it('blocks proposals for one election timeout, even if it is requested again', () => {
    const leader = startLeader();
    leader.tick(3);
    leader.raft.transferLeader(2n);
    leader.tick(electionTicks - 1);
    leader.raft.transferLeader(2n);
    expect(leader.raft.proposeConfChange(change('remove', 3n))).toBe('not-leader');
    leader.tick();
    expect(propose(leader)).toBe('accepted');
  });

  it.each([
    [3n, 'accepted'],
    [2n, 'not-leader'],
  ])('ends only if the removed member is the transferee: member %s', (to, outcome) => {
    const leader = startLeader();
    leader.raft.proposeConfChange(change('remove', 3n));
    leader.raft.transferLeader(to);
    leader.settle();
    leader.deliver(2n, acceptance(3));
    expect(propose(leader)).toBe(outcome);
  });

  it.each([
    [3n, 4n],
    [2n, 3n],
  ])('from a removed leader goes to an up-to-date voter, and is repeated: %s', (first, second) => {
    const leader = startLeader({ membership: { voters: [1n, 2n, 3n, 4n], learners: [] } });
    leader.raft.proposeConfChange(change('remove', 1n));
    leader.settle();
    leader.deliver(first, acceptance(3));
    expect(receiversOf('timeout-now', leader.deliver(second, acceptance(3)))).toEqual([first]);
    expect(receiversOf('timeout-now', leader.tick(electionTicks))).toEqual([first]);
  });
});

describe('a membership change', () => {
  const addFour = change('add-voter', 4n);

  /** Returns the type of the entry that a proposed change becomes. */
  function proposeChange({ raft }: ScriptedMember): string | undefined {
    raft.proposeConfChange(change('add-voter', 5n));
    return raft.takeReady()?.save?.entries.at(-1)?.type;
  }

  it('is dropped until the entries of earlier leaders are applied', () => {
    const entries = [changeEntry(2, 2, addFour)];
    expect(proposeChange(startNewLeader({ entries }))).toBe('normal');
    expect(proposeChange(startLeader({ entries }))).toBe('conf-change');
  });

  it('is dropped until the driver has applied the previous one', () => {
    const leader = startLeader();
    leader.raft.proposeConfChange(addFour);
    leader.settle();
    leader.step(2n, acceptance(3));
    leader.raft.takeReady();
    expect(proposeChange(leader)).toBe('normal');
    leader.raft.applyConfChange(addFour);
    expect(proposeChange(leader)).toBe('conf-change');
  });

  it('that was rejected does not block the next one', () => {
    const leader = startLeader({ maxUncommittedBytes: 20 });
    leader.propose();
    expect(leader.raft.proposeConfChange({ ...addFour, context: new Uint8Array(20) })).toBe(
      'backlog-full',
    );
    expect(proposeChange(leader)).toBe('conf-change');
  });

  it("counts the new voter as active, and keeps the others' progress", () => {
    const leader = startLeader();
    leader.raft.proposeConfChange(addFour);
    leader.settle();
    leader.deliver(2n, acceptance(3));
    expect(progressOf(leader, 4n)).toMatchObject({ recentActive: true, match: 0, state: 'probe' });
    expect(progressOf(leader, 2n)).toMatchObject({ match: 3, state: 'replicate' });
  });

  it('that shrinks the quorum completes the writes and reads that waited', () => {
    const leader = startLeader({ membership: { voters: [1n, 2n], learners: [] } });
    leader.raft.proposeConfChange(change('remove', 2n));
    leader.propose();
    leader.read(7n);
    leader.step(2n, acceptance(3));
    leader.collect();
    expect([leader.raft.commit, leader.reads]).toEqual([4, [{ id: 7n, index: 2 }]]);
  });
});
