// Tests a follower's timer, and what it does with snapshots (Raft §5.2, §7; dissertation §4.1).
import {
  acceptance,
  append,
  change,
  changeEntry,
  entry,
  heartbeat,
  receiversOf,
  snapshot,
  startCandidate,
  startFollower,
  threeVoters,
  timeoutTicks,
  voteRequest,
} from './scripted-member.ts';

const entries = [entry(2, 2), entry(3, 2), entry(4, 4)];
const otherVoters = { voters: [1n, 2n, 7n], learners: [] };
const addFour = change('add-voter', 4n);

describe("a follower's election timer", () => {
  it.each([heartbeat(), append(1, 1), snapshot(1, 1), voteRequest(1, 1)])(
    'restarts at an accepted $type',
    (body) => {
      const member = startFollower();
      member.tick(timeoutTicks - 1);
      member.deliver(2n, body);
      expect(member.tick(timeoutTicks - 1)).toEqual([]);
      expect(receiversOf('pre-vote', member.tick())).toEqual([2n, 3n]);
    },
  );

  it('keeps running at a rejected vote request, which does not use up the vote', () => {
    const member = startFollower({ entries });
    member.tick(3);
    member.deliver(2n, voteRequest(1, 1));
    expect(member.raft.electionTimer).toEqual({ elapsedTicks: 3, timeoutTicks });
    expect(member.deliver(3n, voteRequest(4, 4))).toMatchObject([{ granted: true }]);
  });

  it("does not renew a silent leader's lease on a learner", () => {
    const member = startFollower({ membership: { voters: [2n, 3n], learners: [1n] } });
    member.deliver(2n, heartbeat());
    expect(member.tick(timeoutTicks)).toEqual([]);
    expect(member.deliver(3n, voteRequest(1, 1), 6)).toMatchObject([{ granted: true }]);
  });

  it('is not awaited by the only voter', () => {
    const member = startFollower({ membership: { voters: [1n], learners: [2n] } });
    member.tick();
    expect(member.raft.role).toBe('leader');
  });

  it('can be advanced, but not set back, until there is a leader or an election', () => {
    const [waiting, following, candidate] = [startFollower(), startFollower(), startCandidate()];
    following.deliver(2n, heartbeat());
    const elapsed = [waiting, following, candidate].map(({ raft }) => {
      raft.advanceElection(8);
      raft.advanceElection(3);
      return raft.electionTimer.elapsedTicks;
    });
    expect(elapsed).toEqual([8, 0, 0]);
  });
});

describe('a follower that receives a snapshot', () => {
  it('keeps the entries after it if its log matches (Figure 13, step 6)', () => {
    const member = startFollower({ entries });
    expect(member.deliver(2n, snapshot(3, 2))).toMatchObject([acceptance(3)]);
    expect(member.raft).toMatchObject({ commit: 3, lastIndex: 4 });
  });

  it.each([3, 9])(
    'at index %i discards a log that does not match, and responds after the save',
    (index) => {
      const member = startFollower({ entries });
      member.step(2n, snapshot(index, 3, otherVoters));
      expect(member.collect()).toEqual([]);
      expect(member.settle()).toMatchObject([acceptance(index)]);
      expect(member.raft).toMatchObject({
        commit: index,
        lastIndex: index,
        membership: otherVoters,
      });
    },
  );

  it('responds with its commit index to an older snapshot or append', () => {
    const member = startFollower();
    member.deliver(2n, snapshot(9, 3));
    for (const late of [snapshot(5, 2, otherVoters), append(1, 1, entries.slice(0, 2))])
      expect(member.deliver(2n, late)).toMatchObject([acceptance(9)]);
    expect(member.raft).toMatchObject({ lastIndex: 9, membership: threeVoters });
  });

  it('does not campaign until it is saved', () => {
    const member = startFollower();
    member.step(2n, snapshot(9, 3));
    member.raft.campaign();
    expect(member.raft.role).toBe('follower');
    member.settle();
    member.raft.campaign();
    expect(member.raft.role).toBe('pre-candidate');
  });

  it('skips the membership changes that it supersedes, but not later ones', () => {
    const member = startFollower({ entries: [changeEntry(2, 2, addFour)] });
    member.step(2n, heartbeat(2));
    member.raft.saved(member.raft.takeReady()!);
    member.step(2n, snapshot(9, 3, otherVoters));
    expect(member.raft.applyConfChange(addFour)).toEqual(otherVoters);
    member.deliver(2n, append(9, 3, [changeEntry(10, 5, change('remove', 7n))], 10));
    expect(member.raft.membership.voters).toEqual([1n, 2n]);
  });
});

describe('a follower', () => {
  it('does not campaign while the driver is applying a membership change', () => {
    const member = startFollower({ entries: [changeEntry(2, 2, addFour)] });
    member.step(2n, heartbeat(2));
    member.raft.takeReady();
    member.raft.campaign();
    expect(member.raft.role).toBe('follower');
    member.raft.applyConfChange(addFour);
    member.raft.campaign();
    expect(receiversOf('pre-vote', member.settle())).toEqual([2n, 3n, 4n]);
  });

  it("acknowledges only the entries that an append has matched with the leader's log", () => {
    expect(startFollower({ entries }).deliver(2n, append(2, 2))).toMatchObject([acceptance(2)]);
  });

  it("aborts if the leader's term falls behind that of a committed entry", () => {
    const member = startFollower({ entries });
    member.deliver(2n, heartbeat(4));
    expect(() => member.deliver(2n, append(6, 3))).toThrow('a leader has what is committed');
  });

  it('forwards a leadership transfer if it knows the leader', () => {
    const member = startFollower();
    member.raft.transferLeader(3n);
    expect(member.settle()).toEqual([]);
    member.deliver(2n, heartbeat());
    member.raft.transferLeader(3n);
    expect(member.settle()).toMatchObject([{ to: 2n, type: 'transfer-leader', transferee: 3n }]);
  });
});
