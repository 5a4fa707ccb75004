// How a leader brings another log to its own (Raft §5.3, §7), message by message: what is lost, late or doubled, and what it
// costs. The whole cluster plays in the transcripts and in safety.test.ts.

import { beforeEach, describe, expect, it } from '@jest/globals';
import { Member, MemoryDisk, usualSettings } from './member.js';
import type { MessageBody } from '../../../../store/consensus/raft/core.js';
import type { Entry, Message } from '../../../../store/consensus/raft/message.js';

type Append = Message & { type: 'append' };

const payload = new TextEncoder().encode('x');
const membership = { voters: [1n, 2n, 3n], learners: [] };
const term = 9;

let leader: Member;
/** What it has sent to member 2 since the last look. */
let sent: Message[];

function settle(): void {
  const take = (parcels: readonly { message: Message }[]): void => {
    sent.push(...parcels.map(({ message }) => message).filter(({ to }) => to === 2n));
  };
  take(leader.collect());
  while (leader.unsaved.length > 0) {
    take(leader.finishSave());
    take(leader.collect());
  }
}

function hear(body: MessageBody, from = 2n): void {
  leader.receive({ message: { from, to: 1n, term, ...body } });
  settle();
}

function accept(index: number, from = 2n): void {
  hear({ type: 'append-reply', index, rejected: false, hintIndex: 0, hintTerm: 0 }, from);
}

function refuse(index: number, hintTerm: number, hintIndex: number): void {
  hear({ type: 'append-reply', index, rejected: true, hintIndex, hintTerm });
}

function answerHeartbeat(): void {
  hear({ type: 'heartbeat-reply', readContext: 0n });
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

/** What went to member 2 since the last look, appends as "previous +entries". */
function looked(): string[] {
  const lines = sent.map((message) =>
    message.type === 'append'
      ? `${String(message.prevTerm)}/${String(message.prevIndex)} +${String(message.entries.length)}`
      : message.type,
  );
  sent = [];
  return lines;
}

/** Member 1 leads term 9; its log from index 2 on has entries of these terms, then the first of its own. */
function lead(terms: readonly number[], settings = usualSettings): void {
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
  hear({ type: 'pre-vote-reply', ...granted });
  hear({ type: 'vote-reply', ...granted });
  expect(leader.raft.role).toBe('leader');
  sent = sent.filter(({ type }) => type === 'append');
}

describe('where the logs meet', () => {
  it('takes one question for each term in which they differ, however many entries', () => {
    lead([...Array<number>(3000).fill(3), ...Array<number>(3000).fill(5)]);
    expect(looked()).toEqual(['5/6001 +1']);
    // Member 2 has 2000 entries of term 3, and then as many of term 4, which nobody else knows.
    refuse(6001, 4, 4001);
    expect(looked()).toEqual(['3/3001 +124']);
    refuse(3001, 3, 2001);
    expect(looked()).toEqual(['3/2001 +124']);
  });

  it('is never looked for before what is known to match', () => {
    lead([3, 3, 3]);
    accept(5);
    propose(2);
    looked();
    refuse(6, 1, 1);
    expect(looked()).toEqual(['9/5 +2']);
  });

  it('is not asked again because of an old refusal', () => {
    lead([3, 3, 3]);
    looked();
    refuse(4, 3, 3);
    expect(looked()).toEqual(['3/3 +2']);
    refuse(4, 3, 3);
    refuse(4, 3, 2);
    accept(5);
    refuse(3, 3, 2);
    expect(looked()).toEqual(['9/5 +0']);
    propose();
    expect(looked()).toEqual(['9/5 +1']);
  });
});

describe('what is lost', () => {
  beforeEach(() => {
    lead([]);
    accept(2);
    accept(2, 3n);
    looked();
  });

  it('is sent again after an answer to a heartbeat, without a new proposal', () => {
    propose(2);
    expect(looked()).toEqual(['9/2 +1', '9/3 +1']);
    tick(2);
    answerHeartbeat();
    expect(looked()).toEqual(['heartbeat', '9/4 +0']);
    refuse(4, 9, 2);
    expect(looked()).toEqual(['9/2 +2']);
  });

  it('is asked for at most once a tick: a slow disk is no loss', () => {
    propose();
    tick(2);
    looked();
    for (let i = 0; i < 100; i++) answerHeartbeat();
    expect(looked()).toEqual(['9/3 +0']);
  });

  it('costs no more than the window and the heartbeats while a member is silent', () => {
    for (let i = 0; i < 50; i++) {
      propose();
      accept(3 + i, 3n);
      tick();
    }
    const lines = looked();
    expect(lines.filter((line) => line === 'heartbeat')).toHaveLength(25);
    expect(lines.length - 25).toBeLessThanOrEqual(usualSettings.inflightMessagesMax);
  });

  it('turns the stream into one question when the driver says so', () => {
    propose();
    for (let i = 0; i < 5; i++) {
      leader.raft.reportUnreachable(2n);
      propose();
    }
    expect(looked()).toEqual(['9/2 +1', '9/3 +1']);
    accept(4);
    expect(looked()).toEqual(['9/4 +4']);
  });
});

describe('a commit', () => {
  it('is told without waiting for the next proposal', () => {
    lead([]);
    accept(2);
    accept(2, 3n);
    propose();
    looked();
    accept(3, 3n);
    expect(sent).toMatchObject([{ type: 'append', entries: [], commit: 3 }]);
  });

  it('is told by heartbeats only as far as the log there is known to match', () => {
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

  it('that another member has, and the leader lacks, stops the leader', () => {
    lead([]);
    expect(() => {
      accept(7);
    }).toThrow('the cluster counts on entry 7 of this member, whose log ends at 2');
  });
});

describe('a member that needs what the log has forgotten', () => {
  beforeEach(() => {
    lead([3, 3, 3]);
    accept(5, 3n);
    leader.saveCheckpoint();
    leader.disk.compact(4);
    looked();
    refuse(4, 1, 1);
  });

  it('is sent the snapshot, and nothing else until the driver says how that went', () => {
    expect(looked()).toEqual(['snapshot']);
    propose(2);
    refuse(4, 1, 1);
    tick(2);
    answerHeartbeat();
    expect(looked()).toEqual(['heartbeat']);
  });

  it('gets the entries behind the snapshot when it has arrived', () => {
    propose();
    looked();
    leader.raft.reportSnapshot(2n);
    settle();
    accept(5);
    expect(looked()).toEqual(['9/5 +1']);
  });

  it('says where it is when its answer to the snapshot was lost', () => {
    propose();
    looked();
    leader.raft.reportSnapshot(2n);
    answerHeartbeat();
    expect(looked()).toEqual(['9/5 +0']);
    accept(5);
    expect(looked()).toEqual(['9/5 +1']);
  });

  it('goes on at once when it has got there by other ways', () => {
    propose();
    looked();
    accept(3);
    expect(looked()).toEqual([]);
    accept(4);
    expect(looked()).toEqual(['3/4 +2']);
  });

  it('is asked before it is sent another one', () => {
    looked();
    leader.raft.reportSnapshot(2n);
    settle();
    expect(looked()).toEqual([]);
    answerHeartbeat();
    expect(looked()).toEqual(['9/5 +0']);
    refuse(5, 1, 1);
    expect(looked()).toEqual(['snapshot']);
  });
});

describe('the quorum check', () => {
  it('counts who has answered since the last one', () => {
    lead([]);
    accept(2);
    tick(usualSettings.electionTicks);
    expect(leader.raft.role).toBe('leader');
    tick(usualSettings.electionTicks - 1);
    expect(leader.raft.role).toBe('leader');
    tick();
    expect(leader.raft.role).toBe('follower');
  });
});

describe('a follower', () => {
  it('names the last entry that the leader can have, too', () => {
    const follower = new Member(2n, new MemoryDisk(membership), usualSettings);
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
      const question = { type: 'append', prevIndex, prevTerm, entries: [], commit: 1 } as const;
      return receive(6, question)[0];
    };
    expect(hint(6, 20)).toMatchObject({ rejected: true, hintTerm: 6, hintIndex: 7 });
    expect(hint(5, 20)).toMatchObject({ rejected: true, hintTerm: 4, hintIndex: 5 });
    expect(hint(3, 5)).toMatchObject({ rejected: true, hintTerm: 2, hintIndex: 3 });
    expect(hint(1, 6)).toMatchObject({ rejected: true, hintTerm: 1, hintIndex: 1 });
  });
});
