// Tests the contract between the core and its driver, which the header of raft.ts states.
import { defaultSettings, Member, MemoryDisk } from '../../../../console/lab/member.ts';
import {
  acceptance,
  append,
  change,
  changeEntry,
  entry,
  heartbeat,
  heartbeatReply,
  ScriptedMember,
  startFollower,
  voteRequest,
} from './scripted-member.ts';

const restart = ({ disk }: ScriptedMember) => new ScriptedMember(1n, disk, defaultSettings);

describe('a Ready', () => {
  it('saves a new term, and then a vote in that term, each before the response', () => {
    const member = startFollower({ entries: [entry(2, 4)] });
    for (const [lastTerm, vote] of [
      [3, 0n],
      [4, 2n],
    ] as const) {
      member.step(2n, voteRequest(2, lastTerm), 6);
      expect(member.raft.takeReady()).toMatchObject({
        save: { hardState: { term: 6, vote } },
        send: [],
        sendAfterSave: [{ type: 'vote-reply' }],
      });
    }
  });

  it('saves a new commit index with the next entries, and only once', () => {
    const member = startFollower({ entries: [entry(2, 5)] });
    const saves = [heartbeat(2), append(2, 5, [entry(3, 5)]), append(3, 5, [entry(4, 5)])].map(
      (body) => {
        member.step(2n, body);
        return member.raft.takeReady()?.save;
      },
    );
    expect(saves).toEqual([
      undefined,
      { entries: [entry(3, 5)], hardState: { term: 5, vote: 0n, commit: 2 } },
      { entries: [entry(4, 5)] },
    ]);
  });

  it('saves the commit index of a membership change, unless it is saved already', () => {
    const member = startFollower({
      entries: [entry(2, 5), changeEntry(3, 5, change('remove', 3n))],
    });
    member.deliver(2n, heartbeat(3));
    expect(member.disk.hardState.commit).toBe(3);
    expect(restart(member).raft.takeReady()).toMatchObject({
      save: undefined,
      apply: [{ index: 2 }, { index: 3 }],
    });
  });

  it('reports each change of the role, the leader or the term', () => {
    const member = startFollower();
    const takeState = () => member.raft.takeReady()?.state;
    expect(takeState()).toBeUndefined();
    member.raft.campaign();
    expect(takeState()).toEqual({ role: 'pre-candidate', leader: 0n, term: 5 });
    for (const term of [6, 7]) {
      member.step(2n, voteRequest(1, 1), term);
      expect(takeState()).toEqual({ role: 'follower', leader: 0n, term });
    }
    member.step(2n, heartbeat());
    expect(takeState()).toEqual({ role: 'follower', leader: 2n, term: 7 });
  });
});

describe('a restarted member', () => {
  it('keeps its vote if it has entries of the same term', () => {
    const member = startFollower();
    member.deliver(2n, voteRequest(1, 1));
    member.deliver(2n, append(1, 1, [entry(2, 5)]));
    expect(restart(member).deliver(3n, voteRequest(2, 5))).toMatchObject([{ granted: false }]);
  });
});

describe('Raft', () => {
  it('hands out a heartbeat response before the save, but no acknowledgement', () => {
    const member = startFollower();
    member.step(2n, append(1, 1, [entry(2, 5)]));
    expect(member.raft.hasUrgent).toBe(false);
    member.step(2n, heartbeat());
    expect(member.raft.hasUrgent).toBe(true);
    expect(member.raft.takeUrgent()).toMatchObject([heartbeatReply()]);
    expect(member.settle()).toMatchObject([acceptance(2)]);
  });

  it("rejects or ignores a leader's operations on a follower", () => {
    const { raft } = startFollower();
    expect(raft.propose(new Uint8Array(1))).toBe('not-leader');
    expect(raft.proposeConfChange(change('remove', 2n))).toBe('not-leader');
    raft.reportSnapshot(2n);
    raft.reportUnreachable(2n);
    expect([raft.progress(), raft.hasDeferredCommit, raft.takeReady()]).toEqual([
      [],
      false,
      undefined,
    ]);
  });

  it.each([
    [{ heartbeatTicks: 0 }, 'slower than heartbeats'],
    [{ heartbeatTicks: 10 }, 'slower than heartbeats'],
    [{ maxInflightMessages: 0 }, 'must be positive'],
    [{ maxAppendBytes: 0 }, 'must be positive'],
  ])('rejects the settings %j', (settings, message) => {
    expect(() => startFollower(settings)).toThrow(message);
  });

  it('rejects the member ID 0', () => {
    expect(() => new Member(0n, new MemoryDisk(), defaultSettings)).toThrow('reserved');
  });

  it('aborts if saves are reported out of order', () => {
    const member = startFollower();
    for (const term of [6, 7]) {
      member.step(2n, heartbeat(), term);
      member.collect();
    }
    member.unsaved.reverse();
    expect(() => member.finishSave()).toThrow('in the order');
  });

  it('aborts at a membership change that is not from the log', () => {
    expect(() => startFollower().raft.applyConfChange(change('remove', 2n))).toThrow(
      'from a committed entry',
    );
  });

  it('aborts at a message for another member, or from itself', () => {
    const message = { from: 2n, to: 3n, term: 5, ...heartbeat() };
    expect(() => {
      startFollower().receive({ message });
    }).toThrow('the member they name');
    for (const body of [heartbeat(), append(1, 1)])
      expect(() => startFollower().deliver(1n, body)).toThrow('to itself');
  });

  it('aborts if two members lead the same term', () => {
    const member = startFollower();
    member.deliver(2n, heartbeat());
    expect(() => member.deliver(3n, heartbeat())).toThrow('at most one leader');
  });
});
