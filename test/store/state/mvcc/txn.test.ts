// Tests that the fast and the sliced paths of a transaction agree, and where the latter yields.
import { memoryBackend } from '../../../../store/backend/backend.ts';
import type { Compare, KeyValueStore, Txn } from '../../../../store/kv.ts';
import { defaultSliceBudget } from '../../../../store/state/work-meter.ts';
import { runToCompletion } from '../../../../runtime/scheduler/incremental.ts';
import { loadState } from '../../../../store/state/state.ts';
import { tryShortTxn } from '../../../../store/state/mvcc/txn.ts';
import { restoreIndex } from '../../../../store/state/mvcc/index-restore.ts';
import type { Command } from '../../../../store/state/command.ts';
import { ModelStore } from '../../../contracts/model-store.ts';
import { LocalStore } from '../../../support/stores/local-store.ts';
import {
  all,
  between,
  bytes,
  deleteOp,
  plainTxn,
  put,
  putOp,
  rangeOp,
  txnOf,
  write,
} from '../../../contracts/operations.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { apply, command, errorOf, openMachine } from '../machines.ts';

const names = Array.from({ length: 40 }, (_, i) => `k${10 + i}`);

describe.each([1, defaultSliceBudget])('in slices of %i', (sliceBudget) => {
  async function openBoth(): Promise<KeyValueStore[]> {
    const stores = [
      new LocalStore(openMachine(memoryBackend(), { sliceBudget }), new SteppedClock()),
      new ModelStore(),
    ];
    for (const store of stores) {
      await store.grantLease(60, 2n);
      await write(store, ...names.slice(1, 20).map((key) => putOp(key, '2', { lease: 2n })));
      await write(store, putOp('k29', '3'), putOp('k10', '1'), deleteOp('k12'));
      await put(store, 'k28', '0');
    }
    return stores;
  }

  async function expectAgreement(txns: readonly Txn[]): Promise<void> {
    const results: string[][] = [];
    for (const store of await openBoth()) {
      const lines: string[] = [];
      for (const txn of txns)
        lines.push(JSON.stringify(await store.txn(txn).then(plainTxn, String)));
      results.push(lines);
      await store.close();
    }
    expect(results[0]).toEqual(results[1]);
  }

  it.each(['version', 'create', 'mod', 'lease', 'value'] as const)(
    'each comparison of %s agrees with the model',
    async (target) => {
      const ranges = [
        { key: bytes('k11') },
        between('k29', ''),
        between('k12', ''),
        between('k12', 'k13'),
        between('k11', 'k14'),
        between('k27', 'k30'),
        between('k11', 'l'),
        all,
      ];
      const compares = ranges.flatMap((keys) =>
        (['equal', 'not-equal', 'greater', 'less'] as const).flatMap((result) =>
          [0, 1, 2, 3].map((number): Compare => ({
            ...keys,
            result,
            target,
            number,
            lease: BigInt(number),
            value: bytes(`${number}`),
          })),
        ),
      );
      await expectAgreement(compares.map((compare) => txnOf([], [compare])));
    },
  );

  it.each(['key', 'version', 'create', 'mod', 'value'] as const)(
    'each order by %s, filter and limit agrees with the model',
    async (target) => {
      const filters = [
        {},
        { keysOnly: true },
        { minModRevision: 3 },
        { maxModRevision: 3 },
        { minCreateRevision: 3 },
        { maxCreateRevision: 2 },
      ];
      const ops = (['none', 'ascend', 'descend'] as const).flatMap((order) =>
        filters.flatMap((filter) =>
          [1, 3, 19].map((limit) =>
            rangeOp('k', { ...all, ...filter, limit, sort: { target, order } }),
          ),
        ),
      );
      await expectAgreement(ops.map((op) => txnOf([op])));
    },
  );

  it('each option of a put agrees with the model, for a live, a deleted and a new key', async () => {
    const options = [{ ignoreLease: true }, { ignoreValue: true }, { lease: 9n }, { prevKv: true }];
    await expectAgreement(
      ['k11', 'k12', 'new'].flatMap((key) =>
        options.flatMap((option) => [txnOf([putOp(key, '', option)]), txnOf([rangeOp(key)])]),
      ),
    );
  });
});

describe('the number of slices follows the costs in work-meter.ts', () => {
  const value = 'v'.repeat(10_000);
  const everyKey = rangeOp('k', all);
  const exists = { result: 'greater', target: 'version', number: 0 } as const;
  const comparing = (compares: Compare[]): Command => ({ type: 'txn', txn: txnOf([], compares) });
  const puts = (options = {}) => names.map((key) => putOp(key, value, options));

  // There are 40 keys. An index visit costs 1, an entry 50, and an entry with its value 100.
  it.each<[string, number, number, Command[]]>([
    ['a count', 4, 9, [command(rangeOp('k', { ...all, countOnly: true }))]],
    ['a range', 400, 9, [command(everyKey)]],
    ['a range of keys', 400, 4, [command(rangeOp('k', { ...all, keysOnly: true }))]],
    ['a filtered range', 400, 9, [command(rangeOp('k', { ...all, minModRevision: 1 }))]],
    ['single reads', 400, 9, [command(...names.map((key) => rangeOp(key)))]],
    ['puts', 400, 9, [command(...puts())]],
    ['puts in separate transactions', 400, 9, puts().map((op) => command(op))],
    ['puts with previous values', 400, 19, [command(...puts({ prevKv: true }))]],
    ['puts that keep the lease', 600, 9, [command(...puts({ ignoreLease: true }))]],
    ['a range delete', 400, 4, [command(deleteOp('k', 'l'))]],
    [
      'comparisons of single keys',
      8,
      10,
      [comparing(names.map((key) => ({ key: bytes(key), ...exists })))],
    ],
    // The attempt on the fast path uses up one slice.
    ['a comparison of versions', 8, 1 + 9, [comparing([{ ...all, ...exists }])]],
    ['a comparison that fails at once', 8, 0, [comparing([{ ...all, ...exists, number: 9 }])]],
    [
      'a range sorted by value',
      400,
      19,
      [command(rangeOp('k', { ...all, sort: { target: 'value', order: 'none' } }))],
    ],
    [
      'a comparison of values',
      400,
      9,
      [comparing([{ ...all, result: 'equal', target: 'value', value: bytes(value) }])],
    ],
  ])('for %s', (_name, sliceBudget, minYields, commands) => {
    const machine = openMachine(memoryBackend(), { sliceBudget });
    apply(machine, command(...puts()));
    const yields = [...machine.applySteps(2, 1, commands)].length;
    // The last slice may or may not end with a yield.
    expect([minYields, minYields + 1]).toContain(yields);
  });

  it('for the restore of the index', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    apply(machine, command(...puts()));
    await machine.flush();
    expect([...restoreIndex(backend, 400)]).toHaveLength(9);
    apply(machine, { type: 'lease-grant', id: 1n, ttlSeconds: 60 });
    await machine.flush();
    // Each entry is a slice, and the search for leased keys takes ten more.
    expect([...restoreIndex(backend, 4)]).toHaveLength(39 + 10);
  });
});

describe('tryShortTxn', () => {
  const exists = { result: 'greater', target: 'version', number: 0 } as const;

  it.each<[string, Compare, number | undefined]>([
    ['a live key', { key: bytes('k10'), ...exists }, 2 + 50],
    ['a key with an empty end', { ...between('k10', ''), ...exists }, 2 + 50],
    ['a missing key', { key: bytes('none'), ...exists, result: 'equal' }, 1 + 50],
    ['16 keys', { ...between('k10', 'k26'), ...exists }, 16 + 50],
    ['17 keys', { ...between('k10', 'k27'), ...exists }, undefined],
  ])('runs and charges a put only after a small comparison: %s', (_name, compare, work) => {
    const backend = memoryBackend();
    const { keyspace } = loadState(
      backend,
      { clock: new SteppedClock() },
      runToCompletion(restoreIndex(backend, 1)),
    );
    for (const key of names) keyspace.put(bytes(key), bytes(''), 0n);
    keyspace.finalize();
    const context = {
      keyspace,
      compactRevision: 0,
      hasLease: () => false,
      now: () => keyspace.openRevision,
    };
    const meter = { work: 0 };
    const result = tryShortTxn(context, txnOf([putOp('new')], [compare]), meter);
    expect(result && meter.work).toBe(work);
    expect(keyspace.openRevision).toBe(work === undefined ? 2 : 3);
  });
});

describe('a comparison with an argument of the wrong type', () => {
  it.each([
    { target: 'value', value: 'text' },
    { target: 'mod', number: 1n },
  ])('fails the command: $target', (fields) => {
    const machine = openMachine(memoryBackend());
    apply(machine, command(putOp('k')));
    // An earlier release could write such a command to the WAL.
    const compare = { key: bytes('k'), result: 'equal', ...fields } as unknown as Compare;
    expect(errorOf(apply(machine, { type: 'txn', txn: txnOf([], [compare]) })[0])).toBe(
      'malformed-command',
    );
  });
});
