// Tests how a leader replicates its log to one follower (Raft §5.3, §7), message by message, with
// lost, late and duplicated messages. The transcripts and safety.gate.test.ts cover whole clusters.

import { Member, MemoryDisk, defaultSettings } from '../../../../console/lab/member.ts';
import type { MessageBody } from '../../../../store/consensus/raft/core.ts';
import type { Entry, Message } from '../../../../store/consensus/raft/message.ts';

type Append = Message & { type: 'append' };

const payload = new TextEncoder().encode('x');
const membership = { voters: [1n, 2n, 3n], learners: [] };
const term = 9;

let leader: Member;
/** The messages sent to member 2 since the last takeSent(). */
let sent: Message[];

function settle(): void {
  const take = (packets: readonly { message: Message }[]): void => {
    sent.push(...packets.map(({ message }) => message).filter(({ to }) => to === 2n));
  };
  take(leader.collect());
  while (leader.unsaved.length > 0) {
    take(leader.finishSave());
    take(leader.collect());
  }
}

function receiveFrom(body: MessageBody, from = 2n): void {
  leader.receive({ message: { from, to: 1n, term, ...body } });
  settle();
}

function accept(index: number, from = 2n): void {
  receiveFrom({ type: 'append-reply', index, rejected: false, hintIndex: 0, hintTerm: 0 }, from);
}

function reject(index: number, hintTerm: number, hintIndex: number): void {
  receiveFrom({ type: 'append-reply', index, rejected: true, hintIndex, hintTerm });
}

function ackHeartbeat(): void {
  receiveFrom({ type: 'heartbeat-reply', readContext: 0n });
}

function tick(times = 1): void {
  for (let i = 0; i < times; i++) leader.raft.tick();
  settle();
}

function propose(times = 1): void {
  for (let i = 0; i < times; i++) {
    leader.raft.propose(payload);
    settle();
  }
}

/** Returns and clears `sent`, formatting appends as "prevTerm/prevIndex +entries". */
function takeSent(): string[] {
  const lines = sent.map((message) =>
    message.type === 'append'
      ? `${String(message.prevTerm)}/${String(message.prevIndex)} +${String(message.entries.length)}`
      : message.type,
  );
  sent = [];
  return lines;
}

/**
 * Makes member 1 the leader of term 9. From index 2, its log has entries of the given terms,
 * followed by its own first entry.
 */
function lead(terms: readonly number[], settings = defaultSettings): void {
  const disk = new MemoryDisk(membership);
  const entries: Entry[] = terms.map((of, i) => ({
    index: i + 2,
    term: of,
    type: 'normal',
    data: payload,
  }));
  const hardState = { term: term - 1, vote: 0n, commit: 1 };
  disk.write({ entries, hardState }, new Map());
  leader = new Member(1n, disk, settings);
  sent = [];
  leader.raft.campaign();
  settle();
  const granted = { granted: true, commit: 1, commitTerm: 1 };
  receiveFrom({ type: 'pre-vote-reply', ...granted });
  receiveFrom({ type: 'vote-reply', ...granted });
  expect(leader.raft.role).toBe('leader');
  sent = sent.filter(({ type }) => type === 'append');
}

describe('a new commit index', () => {
  const sentCommits = () => sent.splice(0).flatMap((m) => (m.type === 'append' ? m.commit : []));

  beforeEach(() => {
    lead([]);
    leader.defersCommit = true;
    sent = [];
    accept(2);
    accept(2, 3n);
    // The commit of the leader's first entry is announced at once.
    expect(sentCommits()).toEqual([2]);
    propose();
    sent = [];
  });

  it('waits for the next append', () => {
    accept(3);
    expect([sent, leader.raft.commit, leader.raft.hasDeferredCommit]).toEqual([[], 3, true]);
    propose();
    expect([sentCommits(), leader.raft.hasDeferredCommit]).toEqual([[3], false]);
  });

  it('is sent once when it is announced', () => {
    accept(3);
    leader.raft.announceCommit(3);
    settle();
    accept(3);
    expect([sentCommits(), leader.raft.hasDeferredCommit]).toEqual([[3], false]);
  });

  it.each([
    [2n, [3]],
    [3n, []],
  ])('is sent at once only to the follower that waits for it, here %s', (follower, commits) => {
    leader.raft.announceCommit(3, follower);
    accept(3);
    expect(sentCommits()).toEqual(commits);
  });

  it('is sent with the index of a read, to a follower that has not acknowledged the entry', () => {
    accept(3, 3n);
    receiveFrom({ type: 'read-index', readContext: 7n });
    receiveFrom({ type: 'heartbeat-reply', readContext: 1n }, 3n);
    expect(sent).toMatchObject([
      { type: 'heartbeat', commit: 2 },
      { type: 'read-index-reply', index: 3 },
      { type: 'append', commit: 3 },
    ]);
  });

  it('is sent to a member before its removal is applied', () => {
    leader.raft.proposeConfChange({ type: 'remove', member: 2n, context: payload });
    settle();
    sent = [];
    accept(4, 3n);
    expect(sentCommits()).toEqual([4]);
  });
});

describe('probing for the match index', () => {
  it('takes one probe per conflicting term, regardless of the number of entries', () => {
    lead([...Array<number>(3000).fill(3), ...Array<number>(3000).fill(5)]);
    expect(takeSent()).toEqual(['5/6001 +1']);
    // Member 2 has 2000 entries of term 3, then 2000 of term 4 that no other member has.
    reject(6001, 4, 4001);
    expect(takeSent()).toEqual(['3/3001 +124']);
    reject(3001, 3, 2001);
    expect(takeSent()).toEqual(['3/2001 +124']);
  });

  it('never goes below the known match index', () => {
    lead([3, 3, 3]);
    accept(5);
    propose(2);
    takeSent();
    reject(6, 1, 1);
    expect(takeSent()).toEqual(['9/5 +2']);
  });

  it('ignores stale rejections', () => {
    lead([3, 3, 3]);
    takeSent();
    reject(4, 3, 3);
    expect(takeSent()).toEqual(['3/3 +2']);
    reject(4, 3, 3);
    reject(4, 3, 2);
    accept(5);
    reject(3, 3, 2);
    expect(takeSent()).toEqual(['9/5 +0']);
    propose();
    expect(takeSent()).toEqual(['9/5 +1']);
  });
});

describe('lost appends', () => {
  beforeEach(() => {
    lead([]);
    accept(2);
    accept(2, 3n);
    takeSent();
  });

  it('are resent after a heartbeat response, without a new proposal', () => {
    propose(2);
    expect(takeSent()).toEqual(['9/2 +1', '9/3 +1']);
    tick(2);
    ackHeartbeat();
    expect(takeSent()).toEqual(['heartbeat', '9/4 +0']);
    reject(4, 9, 2);
    expect(takeSent()).toEqual(['9/2 +2']);
  });

  it('are probed for at most once per tick, because the follower may just be slow', () => {
    propose();
    tick(2);
    takeSent();
    for (let i = 0; i < 100; i++) ackHeartbeat();
    expect(takeSent()).toEqual(['9/3 +0']);
  });

  it('cost at most the inflight window plus heartbeats while a follower is unresponsive', () => {
    for (let i = 0; i < 50; i++) {
      propose();
      accept(3 + i, 3n);
      tick();
    }
    const lines = takeSent();
    expect(lines.filter((line) => line === 'heartbeat')).toHaveLength(25);
    expect(lines.length - 25).toBeLessThanOrEqual(defaultSettings.maxInflightMessages);
  });

  it('switch the follower to probing when it is reported unreachable', () => {
    propose();
    for (let i = 0; i < 5; i++) {
      leader.raft.reportUnreachable(2n);
      propose();
    }
    expect(takeSent()).toEqual(['9/2 +1', '9/3 +1']);
    accept(4);
    expect(takeSent()).toEqual(['9/4 +4']);
  });
});

describe('the commit index', () => {
  it('is sent without waiting for the next proposal', () => {
    lead([]);
    accept(2);
    accept(2, 3n);
    propose();
    takeSent();
    accept(3, 3n);
    expect(sent).toMatchObject([{ type: 'append', entries: [], commit: 3 }]);
  });

  it("is capped in heartbeats at the follower's match index", () => {
    lead([]);
    propose();
    accept(3, 3n);
    tick(2);
    const heartbeat = (): Message | undefined => sent.findLast(({ type }) => type === 'heartbeat');
    expect(heartbeat()).toMatchObject({ commit: 0 });
    accept(2);
    tick(2);
    expect(heartbeat()).toMatchObject({ commit: 2 });
  });

  it('aborts the leader if a follower acknowledges an entry that the leader lacks', () => {
    lead([]);
    expect(() => {
      accept(7);
    }).toThrow('the cluster counts on entry 7 of this member, whose log ends at 2');
  });
});

describe('a follower that needs compacted entries', () => {
  beforeEach(() => {
    lead([3, 3, 3]);
    accept(5, 3n);
    leader.saveCheckpoint();
    leader.disk.compact(4);
    takeSent();
    reject(4, 1, 1);
  });

  it('is sent a snapshot, and no appends until the outcome is reported', () => {
    expect(takeSent()).toEqual(['snapshot']);
    propose(2);
    reject(4, 1, 1);
    tick(2);
    ackHeartbeat();
    expect(takeSent()).toEqual(['heartbeat']);
  });

  it('is sent the following entries once the snapshot has arrived', () => {
    propose();
    takeSent();
    leader.raft.reportSnapshot(2n);
    settle();
    accept(5);
    expect(takeSent()).toEqual(['9/5 +1']);
  });

  it('is probed if its response to the snapshot was lost', () => {
    propose();
    takeSent();
    leader.raft.reportSnapshot(2n);
    ackHeartbeat();
    expect(takeSent()).toEqual(['9/5 +0']);
    accept(5);
    expect(takeSent()).toEqual(['9/5 +1']);
  });

  it('resumes replication immediately if it caught up without the snapshot', () => {
    propose();
    takeSent();
    accept(3);
    expect(takeSent()).toEqual([]);
    accept(4);
    expect(takeSent()).toEqual(['3/4 +2']);
  });

  it('is probed before it is sent another snapshot', () => {
    takeSent();
    leader.raft.reportSnapshot(2n);
    settle();
    expect(takeSent()).toEqual([]);
    ackHeartbeat();
    expect(takeSent()).toEqual(['9/5 +0']);
    reject(5, 1, 1);
    expect(takeSent()).toEqual(['snapshot']);
  });
});

describe('CheckQuorum', () => {
  it('counts only the followers that responded since the previous check', () => {
    lead([]);
    accept(2);
    tick(defaultSettings.electionTicks);
    expect(leader.raft.role).toBe('leader');
    tick(defaultSettings.electionTicks - 1);
    expect(leader.raft.role).toBe('leader');
    tick();
    expect(leader.raft.role).toBe('follower');
  });
});

describe('a follower', () => {
  it("hints at the last entry that can match the leader's log", () => {
    const follower = new Member(2n, new MemoryDisk(membership), defaultSettings);
    const receive = (of: number, body: Omit<Append, 'from' | 'to' | 'term'>): Message[] => {
      follower.receive({ message: { from: 1n, to: 2n, term: of, ...body } });
      return [...follower.collect(), ...follower.finishSave()].map(({ message }) => message);
    };
    const terms = [2, 2, 4, 4, 6, 6];
    const entries: Entry[] = terms.map((of, i) => ({
      index: i + 2,
      term: of,
      type: 'normal',
      data: payload,
    }));
    receive(6, { type: 'append', prevIndex: 1, prevTerm: 1, entries, commit: 1 });
    const hint = (prevTerm: number, prevIndex: number): unknown => {
      const probe = { type: 'append', prevIndex, prevTerm, entries: [], commit: 1 } as const;
      return receive(6, probe)[0];
    };
    expect(hint(6, 20)).toMatchObject({ rejected: true, hintTerm: 6, hintIndex: 7 });
    expect(hint(5, 20)).toMatchObject({ rejected: true, hintTerm: 4, hintIndex: 5 });
    expect(hint(3, 5)).toMatchObject({ rejected: true, hintTerm: 2, hintIndex: 3 });
    expect(hint(1, 6)).toMatchObject({ rejected: true, hintTerm: 1, hintIndex: 1 });
  });
});
