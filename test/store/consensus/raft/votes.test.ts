// Tests vote granting and the handling of messages from other terms on a single core (Raft §5.1,
// §5.2, §5.4.1; dissertation §9.6).

import { encodeConfChange } from '../../../../store/consensus/raft/membership.ts';
import { Member, MemoryDisk, defaultSettings } from '../../../../console/lab/member.ts';
import type { MessageBody } from '../../../../store/consensus/raft/core.ts';
import type { Entry, Membership, Message } from '../../../../store/consensus/raft/message.ts';

const membership: Membership = { voters: [1n, 2n, 3n], learners: [] };
const unknown = { commit: 0, commitTerm: 0 };
const ownTerm = 5;

let member: Member;

/** Delivers a message to member 1, completes its saves and returns the messages that it sends. */
function receive(from: bigint, term: number, body: MessageBody): Message[] {
  member.receive({ message: { from, to: 1n, term, ...body } });
  const outgoing = member.collect();
  while (member.unsaved.length > 0) outgoing.push(...member.finishSave(), ...member.collect());
  return outgoing.map(({ message }) => message);
}

function voteRequest(type: 'vote' | 'pre-vote', known = unknown): MessageBody {
  return { type, lastTerm: 4, lastIndex: 3, transfer: false, ...known };
}

/** Starts member 1 in term 5 without a leader. By default its log is 1/1, 4/2, 4/3. */
function start(entries: readonly Entry[], members = membership): void {
  const disk = new MemoryDisk(members);
  disk.write({ entries, hardState: { term: ownTerm, vote: 0n, commit: 1 } }, new Map());
  member = new Member(1n, disk, defaultSettings);
}

function entry(index: number): Entry {
  return { index, term: 4, type: 'normal', data: new Uint8Array(1) };
}

beforeEach(() => {
  start([entry(2), entry(3)]);
});

describe('a pre-vote', () => {
  it('is granted with the proposed term and changes no state', () => {
    expect(receive(2n, 9, voteRequest('pre-vote'))).toMatchObject([{ granted: true, term: 9 }]);
    expect(receive(3n, 9, voteRequest('pre-vote'))).toMatchObject([{ granted: true, term: 9 }]);
    expect([member.raft.term, member.disk.hardState.vote]).toEqual([ownTerm, 0n]);
  });

  it("is rejected with the voter's term, so that a lagging member learns it", () => {
    const behind = { ...voteRequest('pre-vote'), lastIndex: 2 } as MessageBody;
    expect(receive(2n, 9, behind)).toMatchObject([{ granted: false, term: ownTerm }]);
    expect(receive(2n, 3, voteRequest('pre-vote'))).toMatchObject([
      { granted: false, term: ownTerm },
    ]);
  });

  it('is rejected for a term in which the member voted for another candidate', () => {
    receive(2n, 6, voteRequest('vote'));
    expect(receive(3n, 6, voteRequest('pre-vote'))).toMatchObject([{ granted: false, term: 6 }]);
    expect(receive(2n, 6, voteRequest('pre-vote'))).toMatchObject([{ granted: true, term: 6 }]);
  });

  it("response advances the candidate's term only if it is a rejection", () => {
    member.raft.campaign();
    receive(2n, 6, { type: 'pre-vote-reply', granted: false, ...unknown });
    expect(member.raft.term).toBe(6);
    receive(2n, 9, { type: 'pre-vote-reply', granted: true, ...unknown });
    expect(member.raft.term).toBe(6);
  });
});

describe('a message with a stale term', () => {
  it.each([
    { type: 'heartbeat', commit: 1, readContext: 0n },
    { type: 'append', prevIndex: 1, prevTerm: 1, entries: [], commit: 1 },
    { type: 'snapshot', snapshot: { index: 9, term: 4, membership } },
  ] as const)('from a leader gets a response, so that the leader steps down: $type', (body) => {
    expect(receive(2n, 4, body)).toMatchObject([{ to: 2n, term: ownTerm }]);
    expect([member.raft.leader, member.raft.lastIndex]).toEqual([0n, 3]);
  });

  it('of any other kind is ignored', () => {
    expect(receive(2n, 4, voteRequest('vote'))).toEqual([]);
    expect(receive(2n, 4, { type: 'timeout-now' })).toEqual([]);
    expect(member.raft.role).toBe('follower');
  });
});

describe('a vote', () => {
  it('is granted by a learner, which may have been promoted without knowing it', () => {
    start([entry(2), entry(3)], { voters: [2n, 3n], learners: [1n] });
    expect(receive(2n, 6, voteRequest('vote'))).toMatchObject([
      { type: 'vote-reply', granted: true },
    ]);
  });

  it('request is ignored until the leader has been silent for an election timeout', () => {
    receive(2n, ownTerm, { type: 'heartbeat', commit: 1, readContext: 0n });
    for (let i = 1; i < defaultSettings.electionTicks; i++) member.raft.tick();
    expect(receive(3n, 6, voteRequest('vote'))).toEqual([]);
    expect(receive(3n, 6, voteRequest('pre-vote'))).toEqual([]);
    member.raft.tick();
    expect(receive(3n, 6, voteRequest('vote'))).toMatchObject([{ granted: true, term: 6 }]);
  });
});

describe('the commit index in vote messages', () => {
  it('is adopted and echoed only if the local entry has the same term', () => {
    expect(receive(2n, 6, voteRequest('pre-vote', { commit: 3, commitTerm: 3 }))).toMatchObject([
      { commit: 1, commitTerm: 1 },
    ]);
    expect(receive(2n, 6, voteRequest('pre-vote', { commit: 3, commitTerm: 4 }))).toMatchObject([
      { commit: 3, commitTerm: 4 },
    ]);
  });

  it('ends a candidacy if it commits a membership change, which is applied first', () => {
    const context = new Uint8Array(0);
    const data = encodeConfChange({ type: 'add-voter', member: 4n, context });
    start([entry(2), { ...entry(3), type: 'conf-change', data }]);
    member.raft.campaign();
    expect(member.raft.role).toBe('pre-candidate');
    receive(2n, 6, voteRequest('pre-vote', { commit: 3, commitTerm: 4 }));
    expect(member.raft.role).toBe('follower');
    expect(member.raft.membership.voters).toEqual([1n, 2n, 3n, 4n]);
  });
});
