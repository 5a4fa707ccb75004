// The line in which locks and elections stand, over a store in memory: what is waited for and told while history is forgotten.
import { describe, expect, it } from '@jest/globals';
import { leadersOf, type Leader } from '../../../store/etcd-server/services/election-observe.js';
import { leave, standInLine, type Place } from '../../../store/etcd-server/services/lock-queue.js';
import { openInMemoryStore } from '../../support/in-memory-store.js';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const name = bytes('e');

function open() {
  const store = openInMemoryStore();
  const end = new AbortController();
  return {
    store,
    end,
    /** With a lease of its own. */
    join: async (value: string, signal = end.signal): Promise<Place | undefined> => {
      const { id } = await store.grantLease(60);
      return standInLine(store, { name, lease: id, value: bytes(value) }, signal);
    },
    proclaim: (place: Place | undefined, value: string) =>
      store.txn({
        compare: [],
        success: [{ type: 'put', key: place!.key, value: bytes(value), ignoreLease: true }], // it leads
        failure: [],
      }),
    /** As soon as there are so many. */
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

describe('who leads', () => {
  it('is told value by value, however slowly somebody listens', async () => {
    const { store, end, join, proclaim, lengthWhen } = open();
    const leaders = leadersOf(store, name, end.signal);
    const told = next(leaders);
    const first = await join('one');
    expect(await told).toBe('one');
    await proclaim(first, 'uno');
    const waiting = join('two');
    await lengthWhen(2);
    await proclaim(first, 'eins');
    await leave(store, first!); // it leads
    const second = await waiting;
    await proclaim(second, 'dos');
    for (const value of ['uno', 'eins', 'two', 'dos']) expect(await next(leaders)).toBe(value);
    const last = leaders.next();
    end.abort();
    expect(await last).toEqual({ done: true, value: undefined });
  });

  it('is told as of now when what came before is forgotten, and once', async () => {
    const { store, end, join, proclaim } = open();
    const first = await join('one');
    const leaders = leadersOf(store, name, end.signal);
    expect(await next(leaders)).toBe('one');
    await proclaim(first, 'uno');
    await store.compact((await proclaim(first, 'eins')).revision);
    expect(await next(leaders)).toBe('eins');
    const told = next(leaders);
    await proclaim(first, 'ein');
    expect(await told).toBe('ein');
    end.abort();
  });
});

describe('a place in line', () => {
  it('is waited for while history is forgotten', async () => {
    const { store, join, proclaim, lengthWhen } = open();
    const first = await join('one');
    const waiting = join('two');
    await lengthWhen(2);
    for (const value of ['a', 'b']) await store.compact((await proclaim(first, value)).revision);
    await leave(store, first!); // it leads
    expect(await waiting).toBeDefined();
  });

  it('that is given up wakes nobody who stands ahead, and is left once', async () => {
    const { store, join, lengthWhen } = open();
    const first = await join('one');
    const impatient = new AbortController();
    const waiting = join('two', impatient.signal);
    const refused = expect(waiting).rejects.toMatchObject({
      ...{ status: 1, message: 'context canceled' },
    });
    await lengthWhen(2);
    const third = join('three');
    await lengthWhen(3);
    impatient.abort();
    await refused;
    await lengthWhen(2);
    await leave(store, first!); // it leads
    const leader = await third;
    expect(leader).toBeDefined();
    await leave(store, first!); // it led
    await leave(store, { key: leader!.key, since: 1 }); // it leads
    await lengthWhen(1);
  });
});
