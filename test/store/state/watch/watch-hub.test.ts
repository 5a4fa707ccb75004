import * as fc from 'fast-check';
import { IntervalTree } from '../../../../store/state/watch/interval-tree.ts';
import { inRange, keyToString, toStringRange } from '../../../../store/backend/sorted-map.ts';
import { memoryBackend } from '../../../../store/backend/backend.ts';
import { all, bytes, deleteOp, plainBatch, putOp, text } from '../../../contracts/operations.ts';
import { collectGarbage } from '../../../support/garbage.ts';
import { apply, command, openMachine, withLmdb } from '../machines.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const small = { maxQueueBatches: 3, maxQueueBytes: 1e6, maxWatchers: 10 };

function openSmall(clock = new SteppedClock()) {
  const recent = { maxRevisions: 4, maxBytes: 1e6 };
  return { clock, machine: openMachine(memoryBackend(), { clock, recent, watchers: small }) };
}

describe('a slow watcher', () => {
  it('has a bounded queue, then catches up in order from the cache and the backend', async () => {
    const { machine } = openSmall();
    const stop = new AbortController();
    const watch = machine.watch(all, stop.signal);
    for (let i = 0; i < 50; i++) {
      apply(machine, command(putOp(`k${i % 3}`, `${i}`)));
      if (i % 7 === 0) await machine.flush();
    }
    for (let revision = 2; revision <= 51; revision++)
      expect((await watch.next()).value).toMatchObject({ revision });
    const live = watch.next();
    apply(machine, command(putOp('k', 'live')));
    expect((await live).value).toMatchObject({ revision: 52 });
    stop.abort();
  });

  it('receives its queued events, then is canceled if the rest were compacted', async () => {
    const { machine } = openSmall();
    const watch = machine.watch(all, new AbortController().signal);
    for (let i = 0; i < 10; i++) apply(machine, command(putOp('k', `${i}`)));
    apply(machine, { type: 'compact', revision: 8 });
    for (const revision of [2, 3, 4])
      expect((await watch.next()).value).toMatchObject({ revision });
    await expect(watch.next()).rejects.toMatchObject({ code: 'compacted', compactRevision: 8 });
    expect(await watch.next()).toEqual({ done: true, value: undefined });
    expect(machine.status().watchers).toBe(0);
  });

  it('continues if the compaction stops at its position', async () => {
    const { machine } = openSmall();
    const watch = machine.watch(all, new AbortController().signal);
    for (let i = 0; i < 10; i++) apply(machine, command(putOp('k', `${i}`)));
    apply(machine, { type: 'compact', revision: 5 });
    for (let revision = 2; revision <= 11; revision++)
      expect((await watch.next()).value).toMatchObject({ revision });
    await watch.return();
  });
});

describe('a watch with previous values', () => {
  it('yields while reading a large revision and delivers it in one batch', async () => {
    const machine = openMachine(memoryBackend());
    const keys = Array.from({ length: 3_000 }, (_, index) => `k${index}`);
    for (const value of ['old', 'new'])
      apply(machine, command(...keys.map((key) => putOp(key, value))));
    const query = { ...all, prevKv: true, startRevision: 3 };
    const watch = machine.watch(query, new AbortController().signal);
    expect(watch.take()).toBeUndefined();
    const { events = [] } = (await watch.next()).value ?? {};
    expect(events.map(({ prevKv }) => text(prevKv!.value))).toEqual(keys.map(() => 'old'));
    await watch.return();
  });

  it('does not retain the previous values in memory', async () => {
    await withLmdb(async (open) => {
      const machine = openMachine(await open(), { recent: { maxRevisions: 5, maxBytes: 1e6 } });
      apply(machine, command(putOp('k', 'v'.repeat(1_000))));
      for (let i = 0; i < 5; i++) apply(machine, command(putOp('other')));
      await machine.flush();
      const watch = machine.watch({ ...all, prevKv: true }, new AbortController().signal);
      apply(machine, command(deleteOp('k')));
      const takePrevious = () => watch.take()!.events[0]!.prevKv!;
      const previous = new WeakRef(takePrevious());
      await collectGarbage();
      expect(previous.deref()).toBeUndefined();
      await machine.close();
    });
  });
});

describe('a watch from history', () => {
  it('sees each concurrent write exactly once', async () => {
    const { machine } = openSmall();
    for (let i = 0; i < 9; i++) apply(machine, command(putOp('k', `${i}`)));
    await machine.flush();
    const watch = machine.watch({ ...all, startRevision: 2 }, new AbortController().signal);
    for (let revision = 2; revision <= 30; revision++) {
      expect((await watch.next()).value).toMatchObject({ revision });
      if (revision < 20) apply(machine, command(putOp('k', `${revision}`)));
      if (revision === 19) for (let i = 0; i < 2; i++) apply(machine, command(putOp('k', '')));
    }
    await watch.return();
  });

  it('can start at a delete whose earlier versions were compacted (#18089)', async () => {
    const { machine, clock } = openSmall();
    apply(machine, command(putOp('a', '1')), command(deleteOp('a')));
    for (let i = 0; i < 9; i++) apply(machine, command(putOp('k', `${i}`)));
    apply(machine, { type: 'compact', revision: 3 });
    clock.advance(1_000);
    await machine.flush();
    const query = { ...all, startRevision: 3, prevKv: true };
    const watch = machine.watch(query, new AbortController().signal);
    const first = await watch.next();
    expect(first.value && plainBatch(first.value)).toEqual({
      revision: 3,
      events: ['delete a= (0 3 0 0)'],
    });
    await watch.return();
  });

  it('finds history that was written before the process started', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    for (let i = 0; i < 5; i++) apply(machine, command(putOp('a', `${i}`), putOp('b', `${i}`)));
    await machine.flush();
    const again = openMachine(backend);
    const query = { key: bytes('b'), startRevision: 3, prevKv: true };
    const watch = again.watch(query, new AbortController().signal);
    for (let revision = 3; revision <= 6; revision++) {
      const { value } = await watch.next();
      expect(value && plainBatch(value).events).toHaveLength(1);
      expect(value?.events[0]?.prevKv?.modRevision).toBe(revision - 1);
    }
    const live = watch.next();
    apply(again, command(putOp('b', 'live')));
    expect((await live).value).toMatchObject({ revision: 7 });
    await watch.return();
  });
});

describe('IntervalTree', () => {
  it('keeps ranges apart whose bounds join to the same text', () => {
    const tree = new IntervalTree<number>();
    const ranges = [
      ['a', 'undefined'],
      ['a', ''],
      ['a', undefined],
      ['a', 'bz'],
      ['ab', 'z'],
    ] as const;
    for (const [item, [start, end]] of ranges.entries()) tree.add({ start, end }, item);
    const found: number[] = [];
    tree.forKey('x', (item) => found.push(item));
    expect(found).toEqual([2, 4]);
  });

  it('examines few ranges for a key, and none that was removed', () => {
    const tree = new IntervalTree<number>();
    const examined = new Set<number>();
    const ranges = Array.from({ length: 128 }, (_, i) => ({
      get start() {
        examined.add(i);
        return `${100 + i}`;
      },
      end: `${101 + i}`,
    }));
    for (const [item, range] of ranges.entries()) tree.add(range, item);
    for (let i = 0; i < 2; i++) tree.remove(ranges[70]!, 70);
    // The first lookup builds the tree.
    for (let i = 0; i < 2; i++) {
      examined.clear();
      tree.forKey('170', () => undefined);
    }
    expect(examined).not.toContain(70);
    expect(examined.size).toBeLessThanOrEqual(Math.log2(128));
  });

  it('matches a linear scan under random additions and removals', async () => {
    const key = fc.constantFrom('', 'a', 'aa', 'ab', 'b', 'c', '\xff', '\0').map(bytes);
    const range = fc.tuple(key, key).map(([start, end]) => toStringRange(start, end));
    const change = fc.record({ range, isRemoval: fc.boolean(), at: fc.nat() });
    await fc.assert(
      fc.property(
        fc.array(change, { maxLength: 30 }),
        fc.array(key, { maxLength: 6 }),
        (changes, keys) => {
          const index = new IntervalTree<number>();
          let live: { item: number; range: ReturnType<typeof toStringRange> }[] = [];
          for (const [item, { range: of, isRemoval, at }] of changes.entries()) {
            const victim = live[at % Math.max(1, live.length)];
            if (isRemoval && victim) {
              index.remove(victim.range, victim.item);
              live = live.filter((other) => other !== victim);
            } else {
              index.add(of, item);
              live.push({ item, range: of });
            }
            for (const each of keys) {
              const found: number[] = [];
              index.forKey(keyToString(each), (hit) => found.push(hit));
              const expected = live.filter((other) => inRange(other.range, keyToString(each)));
              expect(found.sort((a, b) => a - b)).toEqual(expected.map((other) => other.item));
            }
          }
        },
      ),
    );
  });
});
