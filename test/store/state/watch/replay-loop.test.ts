// Counts the entries that watchers read from the backend while they catch up.
import { memoryBackend, type Backend } from '../../../../store/backend/backend.ts';
import type { WatchQuery } from '../../../../store/kv.ts';
import type { StateMachineOptions } from '../../../../store/state/state-machine.ts';
import { all, bytes, deleteOp, putOp, range, text } from '../../../contracts/operations.ts';
import { apply, command, openMachine, recordCommits } from '../machines.ts';

const historyLength = 2_000;
/** A page has at most 100 changes. */
const sliceBudget = 1_500;
const nextIteration = () => new Promise(setImmediate);
const times = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));

/** Opens a store whose history is only in the backend. It ends with a put of each `last/N/`. */
async function openRestarted(options: Partial<StateMachineOptions> = {}) {
  const { backend } = recordCommits(memoryBackend());
  const first = openMachine(backend);
  apply(first, ...times(historyLength - 200, () => command(putOp('other'))));
  apply(first, ...times(200, (index) => command(putOp(`last/${index}/`))));
  await first.flush();
  const reads = { count: 0 };
  const counting: Backend = {
    ...backend,
    *scan(bucket, start) {
      for (const entry of backend.scan(bucket, start)) {
        reads.count++;
        yield entry;
      }
    },
  };
  const machine = openMachine(counting, { sliceBudget, ...options });
  reads.count = 0;
  const watch = (query: WatchQuery, startRevision = 2) =>
    machine.watch({ ...query, startRevision }, new AbortController().signal);
  const readLast = async (index: number, startRevision?: number) => {
    const { value } = await watch(range(`last/${index}/`), startRevision).next();
    return value?.events.map(({ kv }) => text(kv.key));
  };
  return { machine, reads, watch, readLast };
}

describe('ReplayLoop', () => {
  it('reads the history once for 200 watchers that resume together', async () => {
    const { reads, readLast } = await openRestarted();
    const received = await Promise.all(times(200, (index) => readLast(index)));
    expect(received).toEqual(times(200, (index) => [`last/${index}/`]));
    // Each page looks at one more entry to find its end.
    expect(reads.count).toBeLessThanOrEqual(1.05 * historyLength);
  });

  it('reads the history at most twice for watchers that resume from different revisions', async () => {
    const { reads, readLast } = await openRestarted();
    const received = await Promise.all(times(200, (index) => readLast(index, 1_800 - 9 * index)));
    expect(received).toEqual(times(200, (index) => [`last/${index}/`]));
    expect(reads.count).toBeLessThanOrEqual(2 * historyLength);
  });

  it('reads only small pages while a client creates one watcher per iteration', async () => {
    const { reads, readLast } = await openRestarted({ sliceBudget: 30_000 });
    const pulls = [];
    for (let index = 0; index < 200; index++) {
      pulls.push(readLast(index));
      await nextIteration();
    }
    expect(await Promise.all(pulls)).toEqual(times(200, (index) => [`last/${index}/`]));
    expect(reads.count).toBeLessThanOrEqual(2 * historyLength + 200 * 40);
  });

  it('reads a bounded part of the history in an iteration, however many watchers resume', async () => {
    const { reads, readLast } = await openRestarted();
    const pulls = Promise.all(times(200, (index) => readLast(index, 1_800 - 9 * index)));
    for (let iteration = 0; iteration < 20; iteration++) {
      await nextIteration();
      expect(reads.count).toBeLessThanOrEqual(2 * 105);
      reads.count = 0;
    }
    await pulls;
  });

  it('finishes a replay while writes continue and new watchers keep arriving behind it', async () => {
    const { machine, watch } = await openRestarted({ sliceBudget: 30_000 });
    const first = watch(range('none'), historyLength - 400);
    first.take();
    for (let i = 0; i < 50 && first.takenRevision === undefined; i++) {
      await nextIteration();
      apply(machine, ...times(50, () => command(putOp('other'))));
      watch(range('none')).take();
    }
    expect(first.takenRevision).toBe(machine.revision);
    await machine.close();
  });

  it('serves a watcher that is one revision behind at once, during a long replay', async () => {
    const { machine, watch, readLast } = await openRestarted();
    const long = readLast(0);
    await nextIteration();
    expect(watch(all, machine.revision).take()?.revision).toBe(machine.revision);
    expect(await long).toEqual(['last/0/']);
  });
});

describe('a watcher that replays history', () => {
  it('stops at the full queue of a slow consumer, which holds back no other', async () => {
    const watchers = { maxQueueBatches: 3, maxQueueBytes: 1e6, maxWatchers: 10 };
    const { machine, watch, readLast } = await openRestarted({ watchers });
    const slow = watch(all);
    expect(slow.take()?.revision).toBe(2);
    expect(await readLast(199)).toEqual(['last/199/']);
    apply(machine, { type: 'compact', revision: machine.revision });
    expect([slow.take()?.revision, slow.take()?.revision]).toEqual([3, 4]);
    expect(() => slow.take()).toThrow(expect.objectContaining({ code: 'compacted' }));
  });

  it('ends the watchers that a compaction overtakes, and no others', async () => {
    const { machine, watch, readLast } = await openRestarted();
    const [overtaken, ahead] = [watch(range('none'), 50).next(), readLast(0, 500)];
    apply(machine, { type: 'compact', revision: 500 });
    await expect(overtaken).rejects.toMatchObject({ code: 'compacted', compactRevision: 500 });
    expect(await ahead).toEqual(['last/0/']);
  });
});

describe('a watcher of one key that replays history', () => {
  it("reads only the pages with its key's changes", async () => {
    const { machine, reads, watch } = await openRestarted();
    apply(machine, command(deleteOp('last/0/')));
    const watcher = watch({ key: bytes('last/0/'), prevKv: true });
    const batches = [(await watcher.next()).value, (await watcher.next()).value];
    expect(batches).toMatchObject([
      { revision: historyLength - 198, events: [{ type: 'put' }] },
      { revision: machine.revision, events: [{ type: 'delete', prevKv: { version: 1 } }] },
    ]);
    expect(reads.count).toBeLessThanOrEqual(105);
  });

  it('catches up without a read if its key has no changes', async () => {
    const { machine, reads, watch } = await openRestarted();
    const watcher = watch({ key: bytes('none') });
    expect(watcher.take()).toBeUndefined();
    expect(watcher.takenRevision).toBe(machine.revision);
    expect(reads.count).toBe(0);
  });

  it('fails if it starts before a compaction, even if its key has no changes', async () => {
    const { machine, watch } = await openRestarted();
    apply(machine, { type: 'compact', revision: 500 });
    const pull = watch({ key: bytes('none') }, 499).next();
    await expect(pull).rejects.toMatchObject({ code: 'compacted', compactRevision: 500 });
  });
});
