// Tests that large reads and startup are spread over many event-loop iterations.
import type { KeyValue, RangeQuery } from '../../../store/index.ts';
import { StateMachine } from '../../../store/state/state-machine.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { all, bytes, deleteOp, putOp, rangeOp, text, txnOf } from '../../contracts/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { apply, command, finishCompaction, withLmdb } from './machines.ts';
import { fill, keys, openSlow } from './slow-machine.ts';
import { sortIncrementally } from '../../../runtime/scheduler/incremental.ts';
import { Scheduler } from '../../../runtime/scheduler/scheduler.ts';

/** The scheduler defers this many tasks for each event-loop iteration. */
const tasksPerIteration = 3;

async function collect(machine: StateMachine, query: RangeQuery) {
  const kvs: KeyValue[] = [];
  const summary = await machine.reader.rangeTo(query, (slice) => kvs.push(...slice));
  return { ...summary, kvs };
}

/**
 * Runs the deferred tasks one at a time, calling `between` before each, and returns their count.
 */
async function runDeferred(turns: (() => void)[], between: () => void = () => undefined) {
  let count = 0;
  for (;;) {
    await new Promise(setImmediate);
    const next = turns.shift();
    if (!next) return count;
    count++;
    between();
    next();
  }
}

describe('a read over many keys', () => {
  it('yields to writers and does not see their writes', async () => {
    const { machine, turns } = openSlow();
    fill(machine);
    const before = machine.reader.range(all);
    const read = collect(machine, all);
    let writes = 0;
    const yieldCount = await runDeferred(turns, () => {
      apply(machine, command(putOp(keys[writes++ % 50]!, 'new'), putOp('k00a', 'new')));
      apply(machine, command(deleteOp('k4', 'k5')));
    });
    expect(yieldCount).toBeGreaterThan(10);
    expect(await read).toEqual(before);
    expect(machine.reader.range(all).count).toBeLessThan(before.count);
  });

  it('is unaffected by a concurrent compaction', async () => {
    await withLmdb(async (open) => {
      const { machine, clock, turns } = openSlow(await open());
      fill(machine);
      const before = machine.reader.range(all);
      const read = collect(machine, all);
      for (const key of keys) apply(machine, command(putOp(key, 'new')));
      apply(machine, command(deleteOp('k', 'l')));
      apply(machine, { type: 'compact', revision: machine.revision });
      await machine.flush();
      await runDeferred(turns, () => {
        clock.advance(1_000);
      });
      expect(await read).toEqual(before);
      const isCompacted = finishCompaction(machine, clock);
      await runDeferred(turns);
      await isCompacted;
      expect(machine.reader.range(all).count).toBe(0);
      await machine.close();
    });
  });

  it.each<Partial<RangeQuery>>([
    { countOnly: true },
    { limit: 7 },
    { sort: { target: 'value', order: 'descend' }, limit: 20 },
    { sort: { target: 'mod', order: 'descend' }, keysOnly: true },
    { minModRevision: 12, maxCreateRevision: 40 },
    { sort: { target: 'version', order: 'none' }, limit: 10 },
  ])('returns the same result as a synchronous read: %j', async (rest) => {
    const { machine, turns } = openSlow();
    fill(machine);
    apply(machine, command(putOp('k07', 'z'), putOp('k30', 'a')));
    const read = collect(machine, { ...all, ...rest });
    await runDeferred(turns);
    expect(await read).toEqual(machine.reader.range({ ...all, ...rest }));
  });

  it('sees one revision across all reads of a txn', async () => {
    const { machine, turns } = openSlow();
    fill(machine);
    const everything = rangeOp('k', { end: bytes('l') });
    const read = machine.reader.readTxn(txnOf([everything, everything]));
    await runDeferred(turns, () => apply(machine, command(putOp('k20', 'new'))));
    const { responses, revision } = await read;
    expect(revision).toBe(51);
    expect(responses[1]).toEqual(responses[0]);
  });

  it('yields based on the combined cost of many small operations', async () => {
    const { machine, turns } = openSlow();
    fill(machine);
    const tenKeys = { key: bytes('k0'), end: bytes('k1') };
    const ranges = Array.from({ length: 40 }, () => rangeOp('k0', { ...tenKeys, countOnly: true }));
    const compares = Array.from(
      { length: 40 },
      () => ({ ...tenKeys, target: 'version', result: 'equal', number: 1 }) as const,
    );
    for (const txn of [
      txnOf(ranges),
      txnOf([], compares),
      txnOf([{ type: 'txn', txn: txnOf(ranges) }]),
    ]) {
      const read = machine.reader.readTxn(txn);
      expect(await runDeferred(turns)).toBeGreaterThan(2);
      expect((await read).succeeded).toBe(true);
    }
  });

  it('shares one slice per iteration with concurrent reads', async () => {
    const { machine, turns } = openSlow();
    fill(machine);
    let slices = 0;
    const count = (): void => {
      slices++;
    };
    const reads = [1, 2, 3].map(() => machine.reader.rangeTo(all, count));
    const begun = slices;
    const yieldCount = await runDeferred(turns);
    await Promise.all(reads);
    expect(slices - begun).toBeLessThanOrEqual(yieldCount / tasksPerIteration);
    void machine.reader.rangeTo(all, count);
    expect(machine.reader.whenBudgetAvailable).toBeDefined();
    await runDeferred(turns);
    expect(machine.reader.whenBudgetAvailable).toBeUndefined();
  });

  it('in a write txn is limited in size: the writes apply and the result reports the limit', () => {
    const { machine } = openSlow();
    apply(machine, command(putOp('big', 'x'.repeat(3_000_000))));
    const ranges = Array.from({ length: 100 }, () => rangeOp('big'));
    const [done] = apply(machine, command(putOp('new'), ...ranges));
    const truncated = { bytesMax: 256 * 2 ** 20 };
    expect(done).toMatchObject({ type: 'txn', result: { truncated } });
    expect(machine.reader.range({ key: bytes('new') }).count).toBe(1);
  });

  it("in a write txn counts a put's previous value toward the limit", () => {
    const { machine } = openSlow();
    apply(machine, command(putOp('big', 'x'.repeat(2 ** 21)), putOp('small', 'x')));
    const ranges = Array.from({ length: 128 }, () => rangeOp('big'));
    const [done] = apply(machine, command(...ranges, putOp('small', '', { prevKv: true })));
    expect(done?.type === 'txn' && done.result.responses.at(-1)).toEqual({ type: 'put' });
  });

  it('rejects with "stopped" when the store closes', async () => {
    const { machine, turns } = openSlow();
    fill(machine);
    const read = collect(machine, all);
    const closed = machine.close();
    await Promise.all([
      expect(read).rejects.toMatchObject({ code: 'stopped' }),
      runDeferred(turns),
    ]);
    await closed;
  });
});

describe('paginated reads', () => {
  it('count the remaining keys once rather than for every page', async () => {
    const { machine, turns } = openSlow();
    const many = Array.from({ length: 3_000 }, (_, index) => `k${String(index).padStart(4, '0')}`);
    apply(machine, command(...many.map((key) => putOp(key))));
    let query: RangeQuery = { ...all, limit: 1, revision: machine.revision };
    const yieldCounts: number[] = [];
    const seen: string[] = [];
    for (let page = 0; page < 20; page++) {
      const read = collect(machine, query);
      yieldCounts.push(await runDeferred(turns));
      const { kvs, count, more } = await read;
      expect([count, more]).toEqual([3_000 - page, true]);
      seen.push(text(kvs[0]!.key));
      query = { ...query, key: Buffer.concat([kvs[0]!.key, Uint8Array.of(0)]) };
      apply(machine, command(putOp('k0000'), deleteOp('k2000')));
    }
    expect(seen).toEqual(many.slice(0, 20));
    expect(yieldCounts[0]).toBeGreaterThan(20);
    // Resetting the budget takes one iteration, whereas yielding takes at least two.
    expect(Math.max(...yieldCounts.slice(1))).toBeLessThanOrEqual(tasksPerIteration);
  });
});

describe('sortIncrementally', () => {
  it('yields even for short runs and is stable', () => {
    const items = Array.from({ length: 30_000 }, (_, at) => ({ at, by: (at * 7_919) % 10_007 }));
    let compared = 0;
    let comparedMost = 0;
    const steps = sortIncrementally(items, (a, b) => {
      comparedMost = Math.max(comparedMost, ++compared);
      return a.by - b.by;
    });
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) compared = 0;
    expect(comparedMost).toBeLessThan(30_000);
    expect(step.value).toEqual(items.toSorted((a, b) => a.by - b.by || a.at - b.at));
  });
});

describe('loading a large backend', () => {
  it('is spread over many event-loop iterations', async () => {
    const backend = memoryBackend();
    const { machine } = openSlow(backend);
    apply(machine, { type: 'lease-grant', id: 5n, ttlSeconds: 60 });
    fill(machine);
    apply(machine, command(putOp('leased', '', { lease: 5n })));
    await machine.flush();
    let yieldCount = 0;
    const loaded = await StateMachine.load(backend, {
      clock: new SteppedClock(),
      quotaBytes: 0,
      sliceBudget: 100,
      scheduler: new Scheduler((task) => {
        yieldCount++;
        setImmediate(task);
      }),
    });
    expect(yieldCount).toBeGreaterThan(10);
    expect(loaded.reader.range(all)).toEqual(machine.reader.range(all));
    expect(loaded.leases.keysOf(5n)).toEqual(['leased']);
  });
});

describe('StateMachine.load', () => {
  it('rejects with "stopped" when aborted while reading the backend', async () => {
    const backend = memoryBackend();
    const { machine, turns } = openSlow(backend);
    fill(machine);
    await machine.flush();
    const stop = new AbortController();
    const loading = StateMachine.load(backend, {
      clock: new SteppedClock(),
      quotaBytes: 0,
      sliceBudget: 100,
      scheduler: new Scheduler((task) => turns.push(task)),
      signal: stop.signal,
    });
    stop.abort();
    await Promise.all([
      expect(loading).rejects.toMatchObject({ code: 'stopped' }),
      runDeferred(turns),
    ]);
  });
});
