// Tests a watch that is polled, as the servers do, at its limits and across snapshots.
import { getEventListeners } from 'node:events';
import { memoryBackend } from '../../../../store/backend/backend.ts';
import type { WatchQuery } from '../../../../store/kv.ts';
import type {
  Command,
  StateMachine,
  StateMachineOptions,
} from '../../../../store/state/state-machine.ts';
import type { Watcher } from '../../../../store/state/watch/watcher.ts';
import { all, between, putOp, range, text } from '../../../contracts/operations.ts';
import { apply, command, openMachine } from '../machines.ts';

const limits = { maxQueueBatches: 1e4, maxQueueBytes: 1e9, maxWatchers: 2 };
const noCache = { maxRevisions: 0, maxBytes: 0 };
const nextTurn = () => new Promise(setImmediate);

function startWatch(machine: StateMachine, query: Partial<WatchQuery> = {}) {
  const stop = new AbortController();
  const watch = machine.watch({ ...all, ...query }, stop.signal);
  const onReady = jest.fn();
  watch.onReady(onReady);
  return { watch, onReady, stop };
}

function putMany(machine: StateMachine, count: number, key = 'k', value = ''): void {
  apply(machine, ...Array<Command>(count).fill(command(putOp(key, value))));
}

function takeRevisions(watch: Watcher): number[] {
  const revisions = [];
  for (let batch = watch.take(); batch; batch = watch.take()) revisions.push(batch.revision);
  return revisions;
}

/** Compacts the history, after which a watch delivers only what it had queued. */
function countQueued(machine: StateMachine, watch: Watcher): number {
  apply(machine, { type: 'compact', revision: machine.revision });
  let count = 0;
  expect(() => {
    while (watch.take()) count++;
  }).toThrow('compacted');
  return count;
}

describe('a polled watch', () => {
  it('notifies once for a run of batches, and reports a revision only when all are taken', async () => {
    const machine = openMachine(memoryBackend());
    const { watch, onReady } = startWatch(machine, between('k', ''));
    putMany(machine, 3);
    putMany(machine, 1, 'other');
    expect(watch.takenRevision).toBeUndefined();
    expect(takeRevisions(watch)).toEqual([2, 3, 4]);
    expect(watch.takenRevision).toBe(5);
    await nextTurn();
    expect(onReady).toHaveBeenCalledTimes(1);
  });

  it('is notified of an event behind a long history without matches, and only of that', async () => {
    const machine = openMachine(memoryBackend(), { sliceBudget: 1 });
    putMany(machine, 9, 'other');
    putMany(machine, 1);
    const { watch, onReady } = startWatch(machine, { ...range('k'), startRevision: 2 });
    expect([watch.take(), watch.takenRevision]).toEqual([undefined, undefined]);
    while (onReady.mock.calls.length === 0) await nextTurn();
    expect([takeRevisions(watch), watch.takenRevision]).toEqual([[11], 11]);
    expect(onReady).toHaveBeenCalledTimes(1);
  });

  it('delivers its queue, and then the error once, when the store closes', async () => {
    const machine = openMachine(memoryBackend());
    const { watch, onReady } = startWatch(machine);
    putMany(machine, 1);
    await machine.close();
    expect(onReady).toHaveBeenCalledTimes(2);
    expect(watch.take()?.revision).toBe(2);
    for (const ended of [watch, startWatch(machine).watch]) {
      expect(() => ended.take()).toThrow(expect.objectContaining({ code: 'stopped' }));
      expect(ended.take()).toBeUndefined();
    }
  });

  it.each(['', 'l'])(
    'that ends frees its place and leaves others on its keys (end "%s")',
    async (end) => {
      const machine = openMachine(memoryBackend(), { watchers: limits });
      const start = () => startWatch(machine, between('k', end));
      const [first, second] = [start(), start()];
      expect(() => start().watch.take()).toThrow(
        expect.objectContaining({ code: 'too-many-requests' }),
      );
      expect(await first.watch.return()).toEqual({ done: true });
      expect(getEventListeners(first.stop.signal, 'abort')).toEqual([]);
      const third = start();
      putMany(machine, 1);
      expect([first, second, third].map(({ watch }) => takeRevisions(watch))).toEqual([
        [],
        [2],
        [2],
      ]);
      expect(first.onReady).not.toHaveBeenCalled();
    },
  );
});

describe("a watch's queue", () => {
  // An event counts as its values and 200 bytes.
  it.each([
    [false, 6],
    [true, 4],
  ])('is limited in bytes, and regains what is taken (prevKv: %s)', (prevKv, count) => {
    const machine = openMachine(memoryBackend(), { watchers: { ...limits, maxQueueBytes: 2_400 } });
    const value = 'v'.repeat(200);
    putMany(machine, 1, 'k', value);
    const { watch } = startWatch(machine, { prevKv });
    putMany(machine, 3, 'k', value);
    watch.take();
    putMany(machine, 20, 'k', value);
    expect(countQueued(machine, watch)).toBe(count);
  });

  it('is not refilled from history until it is empty', () => {
    const machine = openMachine(memoryBackend(), { watchers: { ...limits, maxQueueBatches: 3 } });
    const { watch } = startWatch(machine);
    putMany(machine, 9);
    watch.take();
    watch.take();
    expect(countQueued(machine, watch)).toBe(1);
  });

  it('holds 8 MiB by default', () => {
    const machine = openMachine(memoryBackend());
    const { watch } = startWatch(machine);
    putMany(machine, 10, 'k', 'v'.repeat(2 ** 20));
    expect(countQueued(machine, watch)).toBe(8);
  });
});

describe('one step of a replay', () => {
  const shortQueue = { ...limits, maxQueueBatches: 3 };

  it.each<[string, Partial<StateMachineOptions>, number, number]>([
    ['from memory ends at a full queue', { watchers: shortQueue }, 0, 3],
    ['from memory ends at its budget', { sliceBudget: 4 * 50 }, 0, 4],
    ['from the backend ends at a full queue', { recent: noCache, watchers: shortQueue }, 0, 3],
    ['from the backend ends at its budget', { recent: noCache, sliceBudget: 4 * 50 }, 0, 4],
    ['that a consumer starts reads only one large value', { recent: noCache }, 2 ** 20, 1],
  ])('%s', async (_name, options, valueBytes, count) => {
    const machine = openMachine(memoryBackend(), { watchers: limits, ...options });
    putMany(machine, count + 4, 'k', 'v'.repeat(valueBytes));
    await machine.flush();
    const { watch } = startWatch(machine, { startRevision: 3, prevKv: true });
    expect(watch.take()?.revision).toBe(3);
    expect(countQueued(machine, watch)).toBe(count - 1);
  });

  it.each([
    ['work', 100, 0],
    ['bytes', 30_000, 2 ** 20],
  ])('splits a revision at its limit of %s, but not its batch', async (_, sliceBudget, bytes) => {
    const machine = openMachine(memoryBackend(), { recent: noCache, sliceBudget });
    const keys = Array.from('abcdefghi');
    apply(machine, command(...keys.map((key) => putOp(key, 'v'.repeat(bytes)))));
    await machine.flush();
    const { watch } = startWatch(machine, { startRevision: 2 });
    expect(watch.take()).toBeUndefined();
    expect((await watch.next()).value?.events.map(({ kv }) => text(kv.key))).toEqual(keys);
  });
});

describe('watches of the same history', () => {
  it.each([
    [16 << 10, true],
    [100, false],
  ])('share an event of %i bytes from the backend: %s', async (length, isShared) => {
    const machine = openMachine(memoryBackend(), { recent: noCache });
    putMany(machine, 3, 'k', 'v'.repeat(length));
    await machine.flush();
    const takeEvent = () =>
      startWatch(machine, { startRevision: 3, prevKv: true }).watch.take()?.events[0];
    const first = takeEvent();
    await Promise.resolve();
    expect(takeEvent() === first).toBe(isShared);
  });

  it('share a small previous value only within one synchronous run', async () => {
    const machine = openMachine(memoryBackend());
    putMany(machine, 2, 'k', 'small');
    const takeEvent = () =>
      startWatch(machine, { startRevision: 3, prevKv: true }).watch.take()?.events[0];
    for (let run = 0; run < 2; run++) {
      const first = takeEvent();
      expect(takeEvent()).toBe(first);
      await Promise.resolve();
      expect(takeEvent()).not.toBe(first);
    }
  });
});

describe('a watch that starts while a revision is published in slices', () => {
  it('receives the whole revision once', async () => {
    const machine = openMachine(memoryBackend(), { sliceBudget: 12 });
    const watches = [startWatch(machine).watch];
    const steps = machine.applySteps(1, 1, [
      command(...Array.from('abcdefghi', (key) => putOp(key))),
    ]);
    while (!steps.next().done) watches.push(startWatch(machine).watch);
    // Each put is a slice, and so are each three offers.
    expect(watches).toHaveLength(1 + 9 + 2);
    for (const watch of watches) {
      const { value } = await watch.next();
      expect([value?.events.length, watch.takenRevision]).toEqual([9, 2]);
    }
  });
});

describe('after a snapshot is installed', () => {
  /** The snapshot has puts of "k" at the revisions 2 to 9, and one of "last" at 10. */
  async function install(machine: StateMachine): Promise<void> {
    const backend = memoryBackend();
    const leader = openMachine(backend);
    putMany(leader, 8);
    putMany(leader, 1, 'last');
    await leader.flush();
    await machine.install(backend, await machine.preloadIndex(backend));
  }

  it.each([2, 4, 7])(
    'a polled watch from revision %i is woken, and misses nothing',
    async (startRevision) => {
      const machine = openMachine(memoryBackend());
      putMany(machine, 2);
      const { watch, onReady } = startWatch(machine, { startRevision });
      await install(machine);
      expect(onReady).toHaveBeenCalledTimes(1);
      expect(takeRevisions(watch)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10].slice(startRevision - 2));
      expect(watch.takenRevision).toBe(10);
    },
  );

  it('a watch does not repeat the events that it has queued', async () => {
    const machine = openMachine(memoryBackend());
    const { watch } = startWatch(machine);
    putMany(machine, 2);
    await install(machine);
    expect(takeRevisions(watch)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  it('a watch forgets a revision that was partly published', async () => {
    const [backend, both] = [memoryBackend(), command(putOp('a'), putOp('b'))];
    const [machine, leader] = [
      openMachine(memoryBackend(), { sliceBudget: 1 }),
      openMachine(backend),
    ];
    apply(leader, both);
    await leader.flush();
    const { watch } = startWatch(machine, { startRevision: 2 });
    const steps = machine.applySteps(1, 1, [both]);
    // Two slices write the keys, and the third offers the first change.
    for (let i = 0; i < 3; i++) steps.next();
    await machine.install(backend, await machine.preloadIndex(backend));
    expect((await watch.next()).value?.events.map(({ kv }) => text(kv.key))).toEqual(['a', 'b']);
  });

  it('a waiting consumer gets its event or progress from behind a long history', async () => {
    const backend = memoryBackend();
    const [machine, leader] = [openMachine(memoryBackend()), openMachine(backend)];
    putMany(leader, 13, 'k', 'v'.repeat(2 ** 20));
    putMany(leader, 1, 'last');
    await leader.flush();
    const pulls = ['none', 'last'].map((prefix) =>
      startWatch(machine, { ...range(prefix), progress: true }).watch.next(),
    );
    await machine.install(backend, await machine.preloadIndex(backend));
    expect(await Promise.all(pulls)).toMatchObject([
      { value: { revision: 15, events: [] } },
      { value: { revision: 15, events: [{ type: 'put' }] } },
    ]);
  });
});

describe('a waiting consumer', () => {
  it('gets progress once for a burst, and never before its start or twice for a revision', async () => {
    const machine = openMachine(memoryBackend());
    const follow = (startRevision: number) => {
      const revisions: number[] = [];
      const { watch } = startWatch(machine, { ...range('none'), startRevision, progress: true });
      void (async () => {
        for await (const { revision } of watch) revisions.push(revision);
      })();
      return revisions;
    };
    const seen = [follow(2), follow(5)];
    for (const count of [3, 1]) {
      putMany(machine, count);
      await nextTurn();
    }
    seen.push(follow(2));
    await nextTurn();
    await nextTurn();
    expect(seen).toEqual([[4, 5], [5], [5]]);
  });

  it('is the only one', async () => {
    const { watch } = startWatch(openMachine(memoryBackend()));
    void watch.next();
    await expect(watch.next()).rejects.toThrow('one consumer');
  });
});
