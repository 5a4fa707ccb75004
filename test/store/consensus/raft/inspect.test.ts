import { fieldsOf } from '../../../../store/consensus/raft/inspect.ts';
import type { MessageBody } from '../../../../store/consensus/raft/core.ts';
import type { Message } from '../../../../store/consensus/raft/message.ts';
import { defaultSettings, Member, MemoryDisk } from '../../../../console/lab/member.ts';
import {
  append,
  entry,
  heartbeat,
  heartbeatReply,
  rejection,
  snapshot,
  startFollower,
  startLeader,
  voteReply,
  voteRequest,
} from './scripted-member.ts';

const entries = [entry(2, 2), entry(3, 2), entry(4, 4)];
const runs = [
  { first: 2, last: 3, term: 2 },
  { first: 4, last: 4, term: 4 },
];
const firstRun = { first: 1, last: 1, term: 1 };
const messageOf = (body: MessageBody, term = 5): Message => ({ from: 2n, to: 1n, term, ...body });

describe('Raft.describe', () => {
  it('shows an empty member without a vote, a leader or entries', () => {
    const { raft } = new Member(1n, new MemoryDisk(), defaultSettings);
    expect(raft.describe()).toEqual({
      role: 'follower',
      term: 0,
      commit: 0,
      log: [],
      progress: [],
    });
  });

  it("shows a leader's log by term, and its followers", () => {
    expect(startLeader({ entries }).raft.describe()).toMatchObject({
      role: 'leader',
      term: 6,
      vote: 1n,
      leader: 1n,
      commit: 5,
      log: [firstRun, ...runs, { first: 5, last: 5, term: 6 }],
      progress: [2n, 3n].map((member) => ({ member, match: 5, next: 6 })),
    });
  });

  it('starts the log at the snapshot', () => {
    const member = startFollower();
    member.deliver(2n, snapshot(9, 5));
    member.deliver(2n, append(9, 5, [entry(10, 5)]));
    expect(member.raft.describe().log).toEqual([{ first: 9, last: 10, term: 5 }]);
  });

  it('shows only the last twelve terms', () => {
    const many = Array.from({ length: 20 }, (_, i) => entry(i + 2, i + 2));
    const { log } = startFollower({ entries: many }).raft.describe();
    expect(log.map(({ term }) => term)).toEqual(many.slice(-12).map(({ term }) => term));
  });
});

describe('Raft.judge', () => {
  it.each<[string, Message, MessageBody | undefined]>([
    ['stale-term', messageOf(append(4, 4), 4), undefined],
    ['accepted', messageOf(heartbeat()), undefined],
    ['accepted', messageOf(append(4, 4)), undefined],
    ['accepted', messageOf(append(4, 4), 6), snapshot(9, 5)],
    ['missing-entry', messageOf(append(5, 4)), undefined],
    ['conflicting-entry', messageOf(append(4, 3)), undefined],
    ['accepted', messageOf(voteRequest(4, 4)), undefined],
    ['log-behind', messageOf(voteRequest(3, 4)), undefined],
    ['already-voted', messageOf(voteRequest(4, 4)), voteRequest(4, 4)],
    ['leader-active', messageOf(voteRequest(4, 4), 6), heartbeat()],
  ])('names the rule of Figure 2 that applies: %s (%#)', (verdict, message, earlier) => {
    const member = startFollower({ entries });
    if (earlier) member.deliver(3n, earlier);
    expect(member.raft.judge(message)).toBe(verdict);
  });
});

describe('fieldsOf', () => {
  it.each<{ body: MessageBody; fields: object }>([
    {
      body: append(1, 1, entries, 3),
      fields: { prevIndex: 1, prevTerm: 1, entries: runs, commit: 3 },
    },
    { body: rejection(4, 3, 2), fields: { index: 4, rejected: true, hintIndex: 3, hintTerm: 2 } },
    { body: heartbeat(3), fields: { commit: 3 } },
    { body: voteRequest(4, 3), fields: { lastIndex: 4, lastTerm: 3 } },
    { body: voteRequest(4, 3, 'pre-vote'), fields: { lastIndex: 4, lastTerm: 3 } },
    { body: voteReply('vote-reply', true), fields: { granted: true } },
    { body: voteReply('pre-vote-reply', false), fields: { granted: false } },
    { body: snapshot(9, 3), fields: { lastIndex: 9, lastTerm: 3 } },
    { body: heartbeatReply(), fields: {} },
    { body: { type: 'timeout-now' }, fields: {} },
  ])('reports $body.type without member IDs or data', ({ body, fields }) => {
    expect(fieldsOf(messageOf(body))).toEqual({ type: body.type, term: 5, ...fields });
  });

  it('leaves out reads', () => {
    expect(fieldsOf(messageOf({ type: 'read-index', readContext: 1n }))).toBeUndefined();
  });
});
