import {
  raftLeadership,
  runWhileLeader,
  type Leadership,
} from '../../../controllers/framework/leader-election.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../../store/index.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { TestNodes, valueOf } from '../../store/member/test-nodes.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

class FakeLeadership implements Omit<Leadership, 'fence'> {
  isLeader = false;
  readonly #listeners = new Set<() => void>();

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  set(isLeader: boolean): void {
    this.isLeader = isLeader;
    for (const listener of this.#listeners) listener();
  }
}

function setUpLeaderTask(fails: readonly string[] = []) {
  const office = new FakeLeadership();
  const clock = new SteppedClock(0);
  const lifetime = new AbortController();
  const terms: AbortSignal[] = [];
  const failures: unknown[] = [];
  const left = [...fails];
  const start = (term: AbortSignal): Promise<void> => {
    terms.push(term);
    const why = left.shift();
    return why === undefined ? Promise.resolve() : Promise.reject(new Error(why));
  };
  const run = (): Promise<void> =>
    runWhileLeader({
      leadership: office,
      clock,
      signal: lifetime.signal,
      start,
      onError: (error) => failures.push(String(error)),
    });
  return { office, clock, lifetime, terms, failures, run };
}

const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('a leader-only task', () => {
  it('starts and stops with each term and never runs twice concurrently', async () => {
    const { office, terms, run } = setUpLeaderTask();
    await run();
    expect(terms).toHaveLength(0);
    office.set(true);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([false]);
    office.set(false);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([true, false]);
  });

  it('is retried after a failed start while the term lasts', async () => {
    const { office, clock, terms, failures, run } = setUpLeaderTask(['no quorum', 'no quorum']);
    office.set(true);
    await run();
    expect([terms.map((term) => term.aborted), failures]).toEqual([[true], ['Error: no quorum']]);
    clock.advance(1000);
    await nextTick();
    clock.advance(1000);
    await nextTick();
    expect(terms.map((term) => term.aborted)).toEqual([true, true, false]);
    office.set(false);
    clock.advance(5000);
    expect(terms).toHaveLength(3);
  });

  it('stops when the server shuts down', async () => {
    const { office, lifetime, terms, run } = setUpLeaderTask();
    office.set(true);
    await run();
    lifetime.abort();
    office.set(false);
    office.set(true);
    expect(terms.map((term) => term.aborted)).toEqual([true]);
  });
});

describe('the fence of a Raft leader', () => {
  async function startMembers(...names) {
    const nodes = new TestNodes();
    onTestFinished(() => nodes.close());
    await nodes.bootstrap(...names);
    const leader = await nodes.leader();
    return { nodes, leader, fence: raftLeadership(leader, systemClock).fence() };
  }

  it('rejects writes after the term, even if the same member leads again', async () => {
    const { nodes, leader, fence } = await startMembers('a', 'b');
    const follower = await nodes.follower();
    const write = (key) => fence(leader.store, txnOf([putOp(key)]));
    expect((await write('early')).succeeded).toBe(true);
    await leader.cluster.moveLeader(follower.header().memberId);
    await expect(write('late')).rejects.toMatchObject({ code: 'not-leader' });
    await follower.cluster.moveLeader(leader.header().memberId);
    await expect(write('late')).rejects.toMatchObject({ code: 'not-leader' });
    expect(await valueOf(leader, 'late')).toBeUndefined();
  });

  it('reports a timeout only after the write can no longer be applied', async () => {
    const { leader, fence } = await startMembers('a');
    const { revision } = leader.header();
    let calls = 0;
    const timingOutTwice = {
      txn: (txn) => {
        const result = leader.store.txn(txn);
        return ++calls > 2 ? result : Promise.reject(new StoreError('timeout'));
      },
    };
    const writing = fence(timingOutTwice, txnOf([putOp('slow')]));
    await expect(writing).rejects.toMatchObject({ code: 'timeout' });
    expect(leader.header().revision).toBe(revision + 1);
  });

  it('keeps waiting after a timeout while the store is too busy to accept a write', async () => {
    const { leader, fence } = await startMembers('a');
    const failures = ['timeout', 'too-many-requests', 'too-many-requests'];
    let slowWrite;
    const overloaded = {
      txn: async (txn) => {
        slowWrite ??= txn;
        if (failures.length > 0) throw new StoreError(failures.shift());
        // The write that timed out is still ahead of this one in the log.
        await leader.store.txn(slowWrite);
        return leader.store.txn(txn);
      },
    };
    const writing = fence(overloaded, txnOf([putOp('slow', 'applied')]));
    await expect(writing).rejects.toMatchObject({ code: 'timeout' });
    expect(await valueOf(leader, 'slow')).toBe('applied');
  });
});
