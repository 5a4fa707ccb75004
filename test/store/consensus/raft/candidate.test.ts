// Tests which votes a candidate counts, and when it gives up (Raft §5.2; dissertation §4.1, §9.6).
import {
  change,
  changeEntry,
  entry,
  heartbeat,
  receiversOf,
  startCandidate,
  startFollower,
  threeVoters,
  timeoutTicks,
  voteReply,
  voteRequest,
} from './scripted-member.ts';

describe('a candidate', () => {
  it('does not count a late pre-vote as a vote', () => {
    const member = startCandidate();
    member.deliver(2n, voteReply('pre-vote-reply', true));
    expect(member.raft.role).toBe('candidate');
  });

  it("counts only a voter's first response, and none from a learner or a stranger", () => {
    const member = startCandidate({ membership: { ...threeVoters, learners: [4n] } });
    member.deliver(2n, voteReply('vote-reply', false));
    for (const from of [2n, 4n, 9n]) member.deliver(from, voteReply('vote-reply', true));
    expect(member.raft.role).toBe('candidate');
  });

  it('steps down when a majority has rejected it, and keeps its vote', () => {
    const member = startCandidate();
    for (const from of [2n, 3n]) member.deliver(from, voteReply('vote-reply', false));
    expect(member.raft.role).toBe('follower');
    expect(member.deliver(2n, voteRequest(9, 5))).toMatchObject([{ granted: false }]);
  });

  it('counts its own vote only when the save of this term has finished', () => {
    const member = startFollower({ membership: { voters: [1n], learners: [] } });
    for (let i = 0; i < 2; i++) {
      member.raft.forceElection();
      member.collect();
    }
    member.finishSave();
    expect(member.raft.role).toBe('candidate');
    member.finishSave();
    expect(member.raft).toMatchObject({ role: 'leader', term: 7 });
  });

  it('requests votes only after its own is saved', () => {
    const member = startFollower();
    member.raft.forceElection();
    expect(member.collect()).toEqual([]);
    expect(member.settle()).toMatchObject(
      [2n, 3n].map((to) => ({ to, type: 'vote', transfer: true })),
    );
  });

  it('starts a pre-vote after each election timeout', () => {
    const member = startCandidate();
    for (let round = 0; round < 2; round++) {
      expect(member.tick(timeoutTicks - 1)).toEqual([]);
      expect(receiversOf('pre-vote', member.tick())).toEqual([2n, 3n]);
    }
  });

  it('does not count a vote of a later term, but enters that term', () => {
    const member = startCandidate();
    member.deliver(2n, voteReply('vote-reply', true), 7);
    expect(member.raft).toMatchObject({ id: 1n, role: 'follower', term: 7 });
  });

  it('drops reads', () => {
    const member = startCandidate();
    member.read(7n);
    expect(member.reads).toEqual([{ id: 7n, index: undefined }]);
  });

  it.each([
    ['leader', 'an ordinary entry', entry(2, 4)],
    ['follower', 'a membership change', changeEntry(2, 4, change('add-voter', 4n))],
  ])('becomes a %s if the deciding vote commits %s', (role, _name, last) => {
    const member = startCandidate({ entries: [last] });
    member.step(2n, voteReply('vote-reply', true, { commit: 2, commitTerm: 4 }));
    expect(member.raft).toMatchObject({ role, commit: 2, term: 6 });
  });
});

describe('a pre-candidate', () => {
  it('does not count a vote of its previous election', () => {
    const member = startCandidate();
    member.tick(timeoutTicks);
    member.deliver(2n, voteReply('vote-reply', true));
    expect(member.raft).toMatchObject({ role: 'pre-candidate', term: 6 });
  });

  it('forgets the leader, and starts an ordinary election if it wins', () => {
    const member = startFollower();
    member.deliver(3n, heartbeat());
    member.tick(timeoutTicks);
    expect(member.raft.leader).toBe(0n);
    const request = { type: 'vote', term: 6, transfer: false };
    expect(member.deliver(2n, voteReply('pre-vote-reply', true), 6)).toMatchObject([
      request,
      request,
    ]);
  });
});
