// Property-based cases. The store and ModelStore must give the same results and errors, and the
// same ranges and watches at every uncompacted revision.
import * as fc from 'fast-check';
import { StoreError } from '../../store/index.ts';
import type { KeyRange, KeyValueStore, Op, RangeQuery, Txn, TxnResult } from '../../store/index.ts';
import { until } from '../support/until.ts';
import { ModelStore } from './model-store.ts';
import { all, bytes, collect, plainBatch, plainRange, plainTxn, put, txnOf } from './operations.ts';
import type { RegisterCase } from './register-case.ts';

export type Step =
  | { readonly type: 'txn'; readonly txn: Txn }
  | { readonly type: 'range'; readonly query: RangeQuery }
  | { readonly type: 'compact'; readonly revision: number }
  | { readonly type: 'grant' | 'revoke'; readonly lease: bigint };

const key = fc.constantFrom('a', 'aa', 'ab', 'b', 'b/1', 'b/2', 'c', '\xff', '\0').map(bytes);
const end = fc.constantFrom('\0', 'a', 'ab', 'b', 'b0', 'c', '\xff', '').map(bytes);
const value = fc.constantFrom('', 'x', 'y', '\0\xff').map(bytes);
const lease = fc.constantFrom(0n, 0n, 0n, 1n, 2n, -3n);
const revision = fc.oneof(fc.integer({ min: -1, max: 8 }), fc.integer({ min: -1, max: 40 }));
const flag = fc.option(fc.boolean(), { nil: undefined });

/** Generates mostly undefined. The `freq` of fc.option() has the opposite meaning. */
const onceIn = <T>(times: number, arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: times - 1 }, { arbitrary, weight: 1 });

/** Drops keys whose value is undefined: optional fields are absent, not undefined. */
function compact<T extends object>(fields: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const entries = Object.entries(fields).filter(([, field]) => field !== undefined);
  // Safe because only undefined values were removed.
  return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}

const keys = fc
  .record({ key, end: fc.option(end, { nil: undefined }) })
  .map((fields): KeyRange => compact(fields));

const query = fc
  .record({
    keys,
    limit: fc.option(fc.integer({ min: -1, max: 4 }), { nil: undefined }),
    revision: onceIn(3, revision),
    keysOnly: flag,
    countOnly: onceIn(6, fc.constant(true)),
    sort: fc.option(
      fc.record({
        target: fc.constantFrom('key', 'version', 'create', 'mod', 'value' as const),
        order: fc.constantFrom('none', 'ascend', 'descend' as const),
      }),
      { nil: undefined },
    ),
    minModRevision: onceIn(5, revision),
    maxModRevision: onceIn(5, revision),
    minCreateRevision: onceIn(5, revision),
    maxCreateRevision: onceIn(5, revision),
  })
  .map(({ keys: range, ...rest }): RangeQuery => ({ ...range, ...compact(rest) }));

const result = fc.constantFrom('equal', 'not-equal', 'greater', 'less' as const);
const compare = fc
  .tuple(
    keys,
    result,
    fc.oneof(
      fc.record({
        target: fc.constantFrom('version', 'create', 'mod' as const),
        number: fc.integer({ min: 0, max: 12 }),
      }),
      fc.record({ target: fc.constant('value' as const), value }),
      fc.record({ target: fc.constant('lease' as const), lease }),
    ),
  )
  .map(([range, how, target]) => ({ ...range, result: how, ...target }));

const putOp = fc
  .record({
    key,
    value,
    lease: onceIn(2, lease),
    prevKv: flag,
    ignoreValue: onceIn(8, fc.constant(true)),
    ignoreLease: onceIn(8, fc.constant(true)),
  })
  .map((fields): Op => ({ type: 'put', ...compact(fields) }));
const deleteOp = fc
  .record({ keys, prevKv: flag })
  .map(({ keys: range, ...rest }): Op => ({ type: 'delete', ...range, ...compact(rest) }));
const rangeOp = query.map((fields): Op => ({ type: 'range', ...fields }));

const { txn: anyTxn } = fc.letrec<{ txn: Txn; op: Op }>((tie) => ({
  op: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    { arbitrary: putOp, weight: 5 },
    { arbitrary: deleteOp, weight: 2 },
    { arbitrary: rangeOp, weight: 2 },
    { arbitrary: tie('txn').map((inner): Op => ({ type: 'txn', txn: inner })), weight: 1 },
  ),
  txn: fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: fc.array(tie('op'), { maxLength: 3 }),
    failure: fc.array(tie('op'), { maxLength: 2 }),
  }),
}));

/** Most arbitrary transactions write nothing, so plain puts provide the data for them. */
const plainPut = fc.record({ key, value }).map((fields) => txnOf([{ type: 'put', ...fields }]));
const txn = fc.oneof({ arbitrary: anyTxn, weight: 2 }, { arbitrary: plainPut, weight: 1 });

export const step: fc.Arbitrary<Step> = fc.oneof(
  { arbitrary: txn.map((of): Step => ({ type: 'txn', txn: of })), weight: 12 },
  { arbitrary: query.map((of): Step => ({ type: 'range', query: of })), weight: 4 },
  { arbitrary: revision.map((of): Step => ({ type: 'compact', revision: of })), weight: 1 },
  {
    arbitrary: fc.record({
      type: fc.constantFrom('grant', 'grant', 'revoke' as const),
      lease: fc.constantFrom(1n, 2n, -3n),
    }),
    weight: 2,
  },
);

/** In etcd's protocol, the response of a nested transaction has no revision. */
const withoutNestedRevisions = (outer: TxnResult): TxnResult => ({
  ...outer,
  responses: outer.responses.map((inner) =>
    inner.type === 'txn' ? { ...withoutNestedRevisions(inner), type: 'txn', revision: 0 } : inner,
  ),
});

/** Returns true if an operation can reach a case in docs/reference/differences.md#etcd. */
function mayDifferFromEtcd(op: Op, depth = 0): boolean {
  switch (op.type) {
    case 'range':
      return op.keysOnly === true || (depth > 0 && (op.revision ?? 0) < 0);
    case 'put':
      return Boolean(op.ignoreValue && op.lease);
    case 'delete':
      // Only a nested delete can change a key for the second time in one revision.
      return depth > 1 || op.end?.[0] === 0;
    case 'txn':
      return [...op.txn.success, ...op.txn.failure].some((inner) =>
        mayDifferFromEtcd(inner, depth + 1),
      );
  }
}

function isSameInEtcd(of: Step): boolean {
  if (of.type === 'range') return !mayDifferFromEtcd({ type: 'range', ...of.query });
  return of.type !== 'txn' || !mayDifferFromEtcd(of);
}

export async function runStep(store: KeyValueStore, step: Step): Promise<unknown> {
  try {
    switch (step.type) {
      case 'txn':
        return plainTxn(withoutNestedRevisions(await store.txn(step.txn)));
      case 'range':
        return plainRange(await store.range(step.query));
      case 'compact':
        return await store.compact(step.revision);
      case 'grant': {
        const { id, revision: at } = await store.grantLease(60, step.lease);
        return `${id} at ${at}`;
      }
      case 'revoke':
        return await store.revokeLease(step.lease);
    }
  } catch (error) {
    if (error instanceof StoreError) return error.code;
    throw error;
  }
}

export interface RandomOptions {
  readonly numRuns: number;
  /** Leaves out the operations for which a real etcd is known to differ. */
  readonly isRealEtcd: boolean;
  /**
   * etcd 3.4 drops deletes at the compaction revision and reports txn errors in a different order.
   */
  readonly isOldEtcd: boolean;
}

function histories(store: KeyValueStore, from: number, last: number): Promise<unknown> {
  const revisions = Array.from({ length: last - from + 1 }, (_, i) => from + i);
  return Promise.all(
    revisions.map(async (at) => {
      const watch = { ...all, startRevision: at, prevKv: true };
      return [
        plainRange(await store.range({ ...all, revision: at })),
        (await collect(store, watch, last)).map(plainBatch),
      ];
    }),
  );
}

export function randomCases(
  open: () => Promise<KeyValueStore>,
  it: RegisterCase,
  { numRuns, isRealEtcd, isOldEtcd }: RandomOptions,
): void {
  const isUsable = (of: Step): boolean => !isRealEtcd || isSameInEtcd(of);
  const usableStep = step.filter(isUsable);
  const usableTxn = txn.filter((of) => isUsable({ type: 'txn', txn: of }));

  it('matches the model on random histories', async () => {
    await fc.assert(
      fc.property(fc.array(usableStep, { minLength: 1, maxLength: 40 }), async (steps) => {
        const [store, model] = [await open(), new ModelStore()];
        try {
          for (const each of steps) {
            const [actual, expected] = [await runStep(store, each), await runStep(model, each)];
            const areErrors = typeof actual === 'string' && typeof expected === 'string';
            if (!(isOldEtcd && areErrors)) expect(actual).toEqual(expected);
          }
          const last = await put(store, 'z-end');
          expect(await put(model, 'z-end')).toBe(last);
          const { compactRevision } = await model.status();
          const from = Math.max(1, isOldEtcd ? compactRevision + 1 : compactRevision);
          expect(await histories(store, from, last)).toEqual(await histories(model, from, last));
        } finally {
          await Promise.all([store.close(), model.close()]);
        }
      }),
      { numRuns },
    );
  });

  it('delivers the same events as the model to watches opened at random points', async () => {
    const watched = fc.record({
      keys,
      prevKv: fc.boolean(),
      noPut: flag,
      noDelete: flag,
      back: fc.nat(5),
    });
    const moves = fc.array(fc.oneof(usableTxn, watched), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(moves, async (list) => {
        const [store, model] = [await open(), new ModelStore()];
        try {
          const expected = await watchWhile(model, list);
          expect(await watchWhile(store, list, expected)).toEqual(expected);
        } finally {
          await Promise.all([store.close(), model.close()]);
        }
      }),
      { numRuns },
    );
  });
}

interface Watched {
  readonly keys: KeyRange;
  readonly prevKv: boolean;
  readonly noPut: boolean | undefined;
  readonly noDelete: boolean | undefined;
  /** The number of revisions before the current one at which the watch starts. */
  readonly back: number;
}

/** Returns the batches of each watch. It waits until they are at least as many as in `expected`. */
async function watchWhile(store: KeyValueStore, moves: readonly (Txn | Watched)[], expected = []) {
  const stop = new AbortController();
  const received: unknown[][] = [];
  const reading: Promise<void>[] = [];
  for (const move of moves) {
    if ('success' in move) {
      await runStep(store, { type: 'txn', txn: move });
      continue;
    }
    const { keys: range, back, ...rest } = move;
    const { revision: now } = await store.status();
    const startRevision = Math.max(1, now + 1 - back);
    const watch = store.watch({ ...range, ...compact(rest), startRevision }, stop.signal);
    received.push([]);
    reading.push(readInto(received.at(-1), watch));
  }
  const marker = await put(store, 'z-end');
  // This gives surplus events time to arrive.
  await collect(store, { ...all, startRevision: marker }, marker);
  // etcd serves the watches that are catching up in any order. After a timeout, the caller's
  // comparison shows what is missing.
  const hasAll = () => expected.every((batches, i) => received[i].length >= batches.length);
  await until(hasAll).catch(() => undefined);
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
  stop.abort();
  await Promise.all(reading);
  return received;
}

async function readInto(batches, watch: AsyncIterable<Parameters<typeof plainBatch>[0]>) {
  for await (const batch of watch) batches.push(plainBatch(batch));
}
