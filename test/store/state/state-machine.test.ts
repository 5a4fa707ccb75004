import { memoryBackend } from '../../../store/backend/backend.ts';
import type { Command } from '../../../store/state/command.ts';
import {
  all,
  bytes,
  codeOf,
  deleteOp,
  plainRange,
  putOp,
  range,
  rangeOp,
  txnOf,
} from '../../contracts/operations.ts';
import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import {
  apply,
  command,
  contents,
  errorOf,
  finishCompaction,
  openMachine,
  recordCommits,
  withLmdb,
} from './machines.ts';

/** A varied history, with one list of commands per log entry. */
const history: readonly Command[][] = [
  [command(putOp('a', '1'), putOp('b', '1'))],
  [{ type: 'lease-grant', id: 7n, ttlSeconds: 60 }],
  [command(putOp('c', '1', { lease: 7n })), command(putOp('a', '2'))],
  [],
  [command(deleteOp('b'))],
  [{ type: 'compact', revision: 4 }],
  [command(putOp('d', 'x'.repeat(5_000)))],
  [{ type: 'alarm', action: 'activate', alarm: 'nospace', member: 3n }],
  [command(deleteOp('d'))],
  [{ type: 'lease-checkpoint', id: 7n, remainingSeconds: 20 }],
  [{ type: 'alarm', action: 'deactivate', alarm: 'nospace', member: 3n }],
  [{ type: 'lease-grant', id: -9n, ttlSeconds: 10 }],
  [{ type: 'lease-revoke', id: 7n }],
  [command(putOp('b', '2'))],
];

const replay = (machine: ReturnType<typeof openMachine>): void => {
  for (const [i, commands] of history.entries()) machine.apply(i + 1, 2, commands);
};

const stateOf = (machine: ReturnType<typeof openMachine>) => ({
  ...plainRange(contents(machine)),
  applied: [machine.appliedIndex, machine.appliedTerm],
  compactRevision: machine.status().compactRevision,
  alarms: machine.memberAlarms,
  leases: machine.leases.list(),
});

describe('StateMachine', () => {
  it('skips an entry whose index it has already applied', () => {
    const machine = openMachine(memoryBackend());
    expect(machine.apply(1, 1, [command(putOp('a', '1'))])).toHaveLength(1);
    expect(machine.apply(1, 1, [command(putOp('a', '1'))])).toEqual([]);
    expect(contents(machine).kvs[0]).toMatchObject({ version: 1 });
  });

  it('returns one result or error per command, in order', () => {
    const machine = openMachine(memoryBackend());
    const results = apply(
      machine,
      command(putOp('a', '1')),
      command(putOp('b', '', { lease: 1n })),
      { type: 'lease-revoke', id: 1n },
      { type: 'compact', revision: 99 },
      command(rangeOp('a')),
    );
    expect(results.map((result) => errorOf(result) ?? result.type)).toEqual([
      'txn',
      'lease-not-found',
      'lease-not-found',
      'future-revision',
      'txn',
    ]);
  });

  it('returns an error for an invalid command instead of throwing, and changes nothing', () => {
    const machine = openMachine(memoryBackend());
    // The cast builds an unknown operation type.
    const nothing = { type: 'none' } as unknown as Parameters<typeof command>[0];
    const results = apply(machine, command(nothing), command(putOp('', '')));
    expect(results.map(errorOf)).toEqual(['key-not-found', 'key-not-provided']);
    expect(machine.revision).toBe(1);
    expect(machine.appliedIndex).toBe(1);
  });

  it('has the same state after a restart on LMDB', async () => {
    await withLmdb(async (open) => {
      const machine = openMachine(await open());
      replay(machine);
      const before = stateOf(machine);
      await machine.close();
      const again = openMachine(await open());
      expect(stateOf(again)).toEqual(before);
      expect(again.durableIndex).toBe(history.length);
      await again.close();
    });
  });

  it('reaches the same state by replaying the log after a crash at any commit', async () => {
    const { backend, commits } = recordCommits(memoryBackend());
    const clock = new SteppedClock();
    const machine = openMachine(backend, { clock });
    for (const [i, commands] of history.entries()) {
      machine.apply(i + 1, 2, commands);
      if (i % 3 !== 1) await clock.settle(100);
    }
    await finishCompaction(machine, clock);
    await machine.flush();
    const goal = stateOf(machine);
    for (let cut = 0; cut <= commits.length; cut++) {
      const rest = memoryBackend();
      for (const writes of commits.slice(0, cut)) await rest.commit(writes);
      const again = openMachine(rest);
      replay(again);
      expect({ cut, ...stateOf(again) }).toEqual({ cut, ...goal });
      await again.close();
    }
  });

  it('commits in the background and reports the durable index', async () => {
    const clock = new SteppedClock();
    const machine = openMachine(memoryBackend(), { clock });
    apply(machine, command(putOp('a', '1')));
    expect(contents(machine).count).toBe(1);
    expect(machine.durableIndex).toBe(0);
    await clock.settle(99);
    expect(machine.durableIndex).toBe(0);
    await clock.settle(1);
    expect(machine.durableIndex).toBe(1);
  });

  it('commits early when many operations are pending', async () => {
    const machine = openMachine(memoryBackend(), {
      flush: { intervalMs: 1e9, maxOps: 10, maxChunkOps: 1e9 },
    });
    for (let i = 0; i < 10; i++) apply(machine, command(putOp('a', `${i}`)));
    await new Promise(setImmediate);
    expect(machine.durableIndex).toBe(10);
  });

  it('makes every applied entry durable on flush, including no-ops', async () => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('a', '1')));
    const flushed = machine.flush();
    apply(machine, command(putOp('b', '1')));
    await flushed;
    expect(machine.durableIndex).toBeGreaterThanOrEqual(1);
    apply(machine);
    await machine.flush();
    expect(machine.durableIndex).toBe(3);
  });

  it('fails permanently after a failed commit', async () => {
    const { backend } = recordCommits(memoryBackend());
    const failing = { ...backend, commit: () => Promise.reject(new Error('disk full')) };
    const machine = openMachine(failing);
    apply(machine, command(putOp('a', '1')));
    await expect(machine.flush()).rejects.toThrow('commit failed');
    expect(() => apply(machine, command(putOp('b', '1')))).toThrow('commit failed');
    expect(machine.durableIndex).toBe(0);
  });

  it('reads values from the cache, from pending commits and from the backend', async () => {
    await withLmdb(async (open) => {
      const machine = openMachine(await open(), {
        recent: { maxRevisions: 2, maxBytes: 1e6 },
        flush: { intervalMs: 1e9, maxOps: 5, maxChunkOps: 1e9 },
      });
      for (let i = 0; i < 23; i++) {
        apply(machine, command(putOp(`k${i}`, `${i}`)));
        const values = contents(machine).kvs.map((kv) => Buffer.from(kv.value).toString());
        expect(values.sort((a, b) => Number(a) - Number(b))).toEqual(
          Array.from({ length: i + 1 }, (_, at) => `${at}`),
        );
        if (i % 4 === 0) await machine.flush();
      }
      await machine.close();
    });
  });

  it('does not read values for keys-only ranges and counts', async () => {
    const { backend } = recordCommits(memoryBackend());
    let reads = 0;
    const counting = {
      ...backend,
      get: (...of: Parameters<typeof backend.get>) => (reads++, backend.get(...of)),
    };
    const machine = openMachine(counting, { recent: { maxRevisions: 0, maxBytes: 0 } });
    for (let i = 0; i < 10; i++) apply(machine, command(putOp(`k${i}`, 'v')));
    await machine.flush();
    reads = 0;
    expect(machine.reader.range({ ...range('k'), keysOnly: true }).kvs).toHaveLength(10);
    expect(machine.reader.range({ ...range('k'), countOnly: true }).count).toBe(10);
    expect(reads).toBe(0);
    machine.reader.range({ ...range('k'), limit: 3 });
    expect(reads).toBe(3);
  });

  it('rejects only commands that need space under a NOSPACE alarm', () => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('a', '1')), { type: 'lease-grant', id: 1n, ttlSeconds: 9 });
    apply(machine, { type: 'alarm', action: 'activate', alarm: 'nospace', member: 1n });
    const errors = apply(
      machine,
      command(putOp('b', '1')),
      command(rangeOp('a'), {
        type: 'txn',
        txn: { compare: [], success: [], failure: [putOp('b')] },
      }),
      { type: 'lease-grant', id: 2n, ttlSeconds: 9 },
      command(rangeOp('a')),
      command(deleteOp('a')),
      { type: 'lease-revoke', id: 1n },
      { type: 'compact', revision: 2 },
    ).map(errorOf);
    const noSpace = 'no-space';
    const fine = undefined;
    expect(errors).toEqual([noSpace, noSpace, noSpace, fine, fine, fine, fine]);
    apply(machine, { type: 'alarm', action: 'deactivate', alarm: 'nospace', member: 1n });
    expect(errorOf(apply(machine, command(putOp('b', '1')))[0])).toBeUndefined();
  });

  it("rejects all changes until every member's CORRUPT alarm is cleared", () => {
    const machine = openMachine(memoryBackend());
    for (const member of [1n, 2n])
      apply(machine, { type: 'alarm', action: 'activate', alarm: 'corrupt', member });
    const changes: Command[] = [
      command(putOp('a', '1')),
      command(deleteOp('a')),
      { type: 'lease-grant', id: 2n, ttlSeconds: 9 },
      { type: 'lease-revoke', id: 2n },
      { type: 'compact', revision: 1 },
    ];
    expect(apply(machine, ...changes).map(errorOf)).toEqual(changes.map(() => 'corrupt'));
    expect(contents(machine).count).toBe(0);
    apply(machine, { type: 'alarm', action: 'deactivate', alarm: 'corrupt', member: 1n });
    expect(machine.status().alarms).toEqual(['corrupt']);
    apply(machine, { type: 'alarm', action: 'deactivate', alarm: 'corrupt', member: 2n });
    expect(errorOf(apply(machine, command(putOp('a', '1')))[0])).toBeUndefined();
  });

  it('raises a persistent NOSPACE alarm when a write would exceed the quota', async () => {
    const store = openInMemoryStore(new SteppedClock(), 10_000);
    const big = txnOf([putOp('big', 'x'.repeat(6_000))]);
    await store.txn(big);
    expect(await codeOf(store.txn(big))).toBe('no-space');
    expect((await store.status()).alarms).toEqual(['nospace']);
    expect(await codeOf(store.txn(txnOf([deleteOp('big')])))).toBe('no error');
    expect(await codeOf(store.txn(txnOf([putOp('small', '')])))).toBe('no-space');
    await store.close();
    expect(await codeOf(store.status())).toBe('stopped');
  });

  it('tracks its size as data is added and compacted', async () => {
    const clock = new SteppedClock();
    const machine = openMachine(memoryBackend(), { clock });
    expect(machine.status().sizeBytes).toBe(0);
    apply(machine, command(putOp('small', 'v')), command(putOp('big', 'v'.repeat(10_000))));
    const full = machine.status().sizeBytes;
    expect(full).toBeGreaterThan(10_000);
    expect(machine.status().keys).toBe(2);
    apply(machine, command(deleteOp('big')), command(putOp('small', 'w')));
    // A deleted key is not counted, although its history remains.
    expect(machine.status().keys).toBe(1);
    apply(machine, { type: 'compact', revision: machine.revision });
    await finishCompaction(machine, clock);
    expect(machine.status().sizeBytes).toBeLessThan(full / 50);
    await machine.close();
    expect(() => apply(machine)).toThrow('after close');
  });

  it('rejects watches above the watcher limit', async () => {
    const limits = { maxQueueBatches: 5, maxQueueBytes: 1e6, maxWatchers: 1 };
    const machine = openMachine(memoryBackend(), { watchers: limits });
    const stop = new AbortController();
    const first = machine.watch(all, stop.signal);
    await expect(machine.watch(all, stop.signal).next()).rejects.toMatchObject({
      code: 'too-many-requests',
    });
    await first.return();
    const second = machine.watch({ key: bytes('a') }, stop.signal).next();
    apply(machine, command(putOp('a', '1')));
    expect((await second).value).toMatchObject({ revision: 2 });
    stop.abort();
    expect(machine.status().watchers).toBe(0);
  });
});

describe('malformed commands', () => {
  const comparing = (fields: object) => ({
    type: 'txn',
    txn: txnOf([putOp('b')], [{ key: bytes('a'), result: 'equal', ...fields }]),
  });

  // The log of an existing data directory can hold these commands, and is replayed at every start.
  it.each([
    ['a lease ID that is a number', { type: 'lease-grant', id: 5, ttlSeconds: 10 }],
    ['a lease ID out of range', { type: 'lease-grant', id: 2n ** 63n, ttlSeconds: 10 }],
    ['a compaction at a bigint', { type: 'compact', revision: 2n }],
    ['a value comparison without a value', comparing({ target: 'value' })],
    ['a revision comparison with a bigint', comparing({ target: 'mod', number: 2n })],
  ])('applying %s gives an error result and changes nothing', async (_, malformed) => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('a')));
    expect(errorOf(apply(machine, malformed)[0])).toBe('malformed-command');
    expect(contents(machine)).toMatchObject({ revision: 2, count: 1 });
    await machine.close();
  });
});
