// Tests the lock and election queue on an in-memory store, including its behavior under compaction.
import {
  observeLeaders,
  type Leader,
} from '../../../../store/etcd-server/services/election-observe.ts';
import {
  leaveQueue,
  acquireInQueue,
  type QueueEntry,
} from '../../../../store/etcd-server/services/lock-queue.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const name = bytes('e');

function open() {
  const store = openInMemoryStore();
  const end = new AbortController();
  return {
    store,
    end,
    /** Joins the queue with a new lease. */
    join: async (value: string, signal = end.signal): Promise<QueueEntry | undefined> => {
      const { id } = await store.grantLease(60);
      return acquireInQueue(store, { name, lease: id, value: bytes(value) }, signal);
    },
    proclaim: (entry: QueueEntry | undefined, value: string) =>
      store.txn({
        compare: [],
        // Safe because the entry is the leader.
        success: [{ type: 'put', key: entry!.key, value: bytes(value), ignoreLease: true }],
        failure: [],
      }),
    /** Resolves when the queue has this length. */
    lengthWhen: async (length: number): Promise<void> => {
      for (;;) {
        const { count } = await store.range({ key: bytes('e/'), end: bytes('e0') });
        if (count === length) return;
        await new Promise(setImmediate);
      }
    },
  };
}

async function next(leaders: AsyncGenerator<Leader, void>): Promise<string> {
  const { value } = await leaders.next();
  return Buffer.from(value?.kv.value ?? []).toString();
}

describe('observeLeaders', () => {
  it('yields every value to a slow observer', async () => {
    const { store, end, join, proclaim, lengthWhen } = open();
    const leaders = observeLeaders(store, name, end.signal);
    const pending = next(leaders);
    const first = await join('one');
    expect(await pending).toBe('one');
    await proclaim(first, 'uno');
    const waiting = join('two');
    await lengthWhen(2);
    await proclaim(first, 'eins');
    await leaveQueue(store, first!); // Safe because the entry is the leader.
    const second = await waiting;
    await proclaim(second, 'dos');
    for (const value of ['uno', 'eins', 'two', 'dos']) expect(await next(leaders)).toBe(value);
    const last = leaders.next();
    end.abort();
    expect(await last).toEqual({ done: true, value: undefined });
  });

  it('skips to the current value after a compaction, without duplicates', async () => {
    const { store, end, join, proclaim } = open();
    const first = await join('one');
    const leaders = observeLeaders(store, name, end.signal);
    expect(await next(leaders)).toBe('one');
    await proclaim(first, 'uno');
    await store.compact((await proclaim(first, 'eins')).revision);
    expect(await next(leaders)).toBe('eins');
    const pending = next(leaders);
    await proclaim(first, 'ein');
    expect(await pending).toBe('ein');
    end.abort();
  });
});

describe('a queue entry', () => {
  it('keeps waiting across compactions', async () => {
    const { store, join, proclaim, lengthWhen } = open();
    const first = await join('one');
    const waiting = join('two');
    await lengthWhen(2);
    for (const value of ['a', 'b']) await store.compact((await proclaim(first, value)).revision);
    await leaveQueue(store, first!); // Safe because the entry is the leader.
    expect(await waiting).toBeDefined();
  });

  it('is removed on cancellation, and a stale release does not remove another entry', async () => {
    const { store, join, lengthWhen } = open();
    const first = await join('one');
    const cancel = new AbortController();
    const waiting = join('two', cancel.signal);
    const rejected = expect(waiting).rejects.toMatchObject({
      status: 1,
      message: 'context canceled',
    });
    await lengthWhen(2);
    const third = join('three');
    await lengthWhen(3);
    cancel.abort();
    await rejected;
    await lengthWhen(2);
    await leaveQueue(store, first!); // Safe because the entry is the leader.
    const leader = await third;
    expect(leader).toBeDefined();
    await leaveQueue(store, first!); // Safe because the entry was the leader.
    await leaveQueue(store, { key: leader!.key, createRevision: 1 }); // Safe because the entry is the leader.
    await lengthWhen(1);
  });
});
