// Tests both sides of ReadIndex with late, lost and repeated messages (dissertation §6.4).
import { maxPendingReads } from '../../../../store/consensus/raft/forwarded-read-index.ts';
import type { MessageBody } from '../../../../store/consensus/raft/core.ts';
import type { Message } from '../../../../store/consensus/raft/message.ts';
import {
  acceptance,
  heartbeat,
  heartbeatReply,
  type ScriptedMember,
  startFollower,
  startLeader,
} from './scripted-member.ts';

function contextOf([message]: readonly Message[]): bigint {
  if (message === undefined || !('readContext' in message)) throw new Error('no read was started');
  return message.readContext;
}

const reply = (readContext: bigint, index: number): MessageBody => ({
  type: 'read-index-reply',
  readContext,
  index,
});

function startWithLeader(random = 0.5): ScriptedMember {
  const member = startFollower({ random: () => random });
  member.deliver(2n, heartbeat());
  return member;
}

describe('a read on the leader', () => {
  it('is confirmed only by a heartbeat that was sent after it arrived', () => {
    const leader = startLeader();
    const first = contextOf(leader.read(1n));
    leader.propose();
    leader.deliver(2n, acceptance(3));
    const second = contextOf(leader.read(2n));
    leader.deliver(2n, heartbeatReply(first));
    expect(leader.reads.splice(0)).toEqual([{ id: 1n, index: 2 }]);
    leader.deliver(3n, heartbeatReply(second));
    expect(leader.reads).toEqual([{ id: 2n, index: 3 }]);
  });

  it('needs a majority of the voters, whose responses may be reordered', () => {
    const leader = startLeader({ membership: { voters: [1n, 2n, 3n, 4n], learners: [5n] } });
    const context = contextOf(leader.read(1n));
    for (const from of [2n, 2n, 5n]) leader.deliver(from, heartbeatReply(context));
    leader.deliver(2n, heartbeatReply());
    expect(leader.reads).toEqual([]);
    leader.step(3n, heartbeatReply(context));
    expect(leader.raft.takeReads()).toEqual([{ id: 1n, index: 2 }]);
    expect(leader.raft.takeReady()).toBeUndefined();
  });
});

describe('a read on a follower', () => {
  it('is dropped if there is no leader', () => {
    const member = startFollower();
    expect(member.read(1n)).toEqual([]);
    expect(member.reads).toEqual([{ id: 1n, index: undefined }]);
  });

  it('is served by the response to its own request or a later one', () => {
    const member = startWithLeader();
    const contexts = [1n, 2n, 3n].map((id) => contextOf(member.read(id)));
    member.deliver(2n, reply(contexts[1]!, 7));
    member.deliver(2n, reply(contexts[0]!, 6));
    for (const index of [8, 9]) member.deliver(2n, reply(contexts[2]!, index));
    expect(member.reads).toEqual([
      { id: 1n, index: 7 },
      { id: 2n, index: 7 },
      { id: 3n, index: 8 },
    ]);
  });

  it.each([0.25, 0.75])('ignores a response to a request from before a restart (%d)', (random) => {
    const context = contextOf(startWithLeader(random).read(1n));
    const restarted = startWithLeader();
    restarted.read(1n);
    restarted.deliver(2n, reply(context, 7));
    expect(restarted.reads).toEqual([]);
  });

  it('is requested again at each heartbeat interval until the leader responds', () => {
    const member = startWithLeader();
    member.read(1n);
    member.read(2n);
    const latest = member.read(3n);
    expect(Array.from({ length: 4 }, () => member.tick())).toEqual([[], latest, [], latest]);
    member.deliver(2n, reply(contextOf(latest), 7));
    expect(member.tick(4)).toEqual([]);
  });
});

describe.each([
  { role: 'leader', start: startLeader, confirm: heartbeatReply },
  { role: 'follower', start: startWithLeader, confirm: (context: bigint) => reply(context, 2) },
])('the pending reads of a $role', ({ start, confirm }) => {
  it("are dropped in a new term, without another member's reads", () => {
    const member = start();
    member.read(1n);
    member.step(3n, { type: 'read-index', readContext: 9n });
    member.raft.requestRead(2n);
    member.deliver(3n, heartbeat(), 9);
    expect(member.reads).toEqual([1n, 2n].map((id) => ({ id, index: undefined })));
  });

  it('no longer count against the limit once their whole round is confirmed', () => {
    const member = start();
    const { raft } = member;
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < maxPendingReads; i++) raft.requestRead(0n);
      const { send, droppedReads } = raft.takeReady()!;
      expect(droppedReads.length).toBe(0);
      member.step(2n, confirm(contextOf(send)));
    }
  });

  it('are limited, and make room when they complete', () => {
    const member = start();
    const { raft } = member;
    for (let i = 1; i < maxPendingReads; i++) raft.requestRead(0n);
    const { send, droppedReads } = raft.takeReady()!;
    expect(droppedReads.length).toBe(0);
    raft.requestRead(1n);
    raft.requestRead(2n);
    member.step(3n, { type: 'read-index', readContext: 9n });
    expect(raft.takeReady()?.droppedReads).toEqual([2n]);
    member.step(2n, confirm(contextOf(send)));
    raft.requestRead(3n);
    expect(raft.takeReady()?.droppedReads).toEqual([]);
  });
});
