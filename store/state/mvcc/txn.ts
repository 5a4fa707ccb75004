// Runs a transaction against the keyspace. All compares, including nested ones, see the state
// before the transaction and select the branches. Those branches are fully checked before the first
// write, so a failed transaction has no effect. The operations then run in order, each seeing
// earlier writes. This is incremental, but no other write runs until it finishes.
import { StoreError } from '../../errors.ts';
import type {
  Compare,
  KeyValue,
  Op,
  OpResult,
  PutOp,
  RangeQuery,
  RangeResult,
  Txn,
  TxnResult,
} from '../../kv.ts';
import type { KeyRecord } from './key-index.ts';
import type { Keyspace } from './keyspace.ts';
import { fewLiveRecords, forEachLiveKey, liveRecord, stopIteration } from './key-iterator.ts';
import { checkRevision, collectRange, type KeyValuesFilter } from './range.ts';
import { keyToString } from '../../backend/sorted-map.ts';
import type { Incremental } from '../../../runtime/scheduler/incremental.ts';
import { entryWork, chargeWork, type WorkMeter } from '../work-meter.ts';

export interface TxnContext {
  readonly keyspace: Keyspace;
  readonly compactRevision: number;
  readonly hasLease: (id: bigint) => boolean;
  /** Returns the current revision, which is the transaction's own once it has written anything. */
  readonly now: () => number;
  /**
   * Returns false to omit the key-values that were read, and may throw to abort a read-only
   * transaction. A call with an empty list asks whether further key-values are wanted at all.
   */
  readonly shouldReturn?: KeyValuesFilter | undefined;
}

/** If this throws StoreError, nothing has changed. The caller finalizes the revision. */
export function* txnSteps(context: TxnContext, txn: Txn, meter: WorkMeter): Incremental<TxnResult> {
  const plan = yield* planTxn(context, txn, meter);
  for (const op of plan.ops) checkPlanned(context, op);
  return yield* runPlan(context, plan, meter);
}

/**
 * Runs what an API server usually sends: small compares that hold, followed by plain puts
 * that fit into the slice. Generators would cost more than this work. For any other transaction, it
 * changes nothing and returns undefined. Otherwise it is equivalent to txnSteps().
 */
export function tryShortTxn(
  context: TxnContext,
  txn: Txn,
  meter: WorkMeter,
): TxnResult | undefined {
  const { keyspace } = context;
  const { success } = txn;
  if (!success.every(isPlainPut)) return undefined;
  let work = 0;
  for (const { value } of success) work += entryWork(value.length);
  if (meter.work + work >= keyspace.sliceBudget) return undefined;
  for (const compare of txn.compare)
    if (tryCompareSync(context, compare, meter) !== true) return undefined;
  for (const op of success) checkPlanned(context, op);
  const responses = success.map((op): OpResult => {
    keyspace.put(op.key, op.value, op.lease ?? 0n);
    return { type: 'put' };
  });
  meter.work += work;
  return { revision: context.now(), succeeded: true, responses };
}

const isPlainPut = (op: Op): op is PutOp =>
  op.type === 'put' && !op.prevKv && !op.ignoreValue && !op.ignoreLease;

type PlainOp = Exclude<Op, { type: 'txn' }>;

/** The selected branch of a transaction, with its nested transactions resolved as well. */
interface Plan {
  readonly type: 'plan';
  readonly succeeded: boolean;
  readonly ops: readonly (PlainOp | Plan)[];
}

function* planTxn(context: TxnContext, txn: Txn, meter: WorkMeter): Incremental<Plan> {
  let succeeded = true;
  for (const compare of txn.compare)
    if (succeeded)
      succeeded =
        tryCompareSync(context, compare, meter) ??
        (yield* evaluateCompare(context, compare, meter));
  const ops: (PlainOp | Plan)[] = [];
  for (const op of succeeded ? txn.success : txn.failure)
    ops.push(op.type === 'txn' ? yield* planTxn(context, op.txn, meter) : op);
  return { type: 'plan', succeeded, ops };
}

/** An API server compares single keys, and ranges such as the quotas of one namespace. */
const maxSyncCompareKeys = 16;

/**
 * A fast path for compares of a few keys, for which a generator would cost more than the lookup.
 * Returns undefined if it does not apply or the slice's budget is exhausted.
 */
function tryCompareSync(
  { keyspace, now }: TxnContext,
  compare: Compare,
  meter: WorkMeter,
): boolean | undefined {
  const { key, end, target } = compare;
  // A single key costs at most two work units: one for the lookup, and one if the key is live.
  if (target === 'value' || meter.work + 2 >= keyspace.sliceBudget) return undefined;
  if (end === undefined || end.length === 0) {
    const record = liveRecord(keyspace, key, now());
    meter.work += record === undefined ? 1 : 2;
    return compareRecord(keyspace, compare, record ?? noRecord);
  }
  const records = fewLiveRecords(keyspace, compare, now(), maxSyncCompareKeys);
  meter.work += maxSyncCompareKeys;
  if (records?.length === 0) return compareRecord(keyspace, compare, noRecord);
  return records?.every((record) => compareRecord(keyspace, compare, record));
}

function* evaluateCompare(
  { keyspace, now }: TxnContext,
  compare: Compare,
  meter: WorkMeter,
): Incremental<boolean> {
  const outcome = { isFound: false, holds: true };
  const visit = (_: unknown, record: KeyRecord): number => {
    outcome.isFound = true;
    outcome.holds = compareRecord(keyspace, compare, record);
    if (!outcome.holds) return stopIteration;
    return compare.target === 'value' ? entryWork(record.bytes) : 1;
  };
  yield* forEachLiveKey(keyspace, compare, now(), visit, meter);
  yield* chargeWork(meter, 0, keyspace.sliceBudget);
  if (outcome.isFound) return outcome.holds;
  // As in etcd, a missing key has zeros in all numeric fields and fails every value comparison.
  return compare.target !== 'value' && compareRecord(keyspace, compare, noRecord);
}

const noRecord: KeyRecord = { main: 0, sub: 0, create: 0, version: 0, lease: 0n, bytes: 0 };

function compareRecord(keyspace: Keyspace, compare: Compare, record: KeyRecord): boolean {
  const order = compareOrder(keyspace, compare, record);
  switch (compare.result) {
    case 'equal':
      return order === 0;
    case 'not-equal':
      return order !== 0;
    case 'greater':
      return order > 0;
    case 'less':
      return order < 0;
  }
}

function compareOrder(keyspace: Keyspace, compare: Compare, record: KeyRecord): number {
  // A WAL from an earlier version can contain arguments of the wrong type.
  const isMalformed =
    compare.target === 'value'
      ? !ArrayBuffer.isView(compare.value)
      : compare.target !== 'lease' && typeof compare.number === 'bigint';
  if (isMalformed) throw new StoreError('malformed-command');
  switch (compare.target) {
    case 'version':
      return record.version - compare.number;
    case 'create':
      return record.create - compare.number;
    case 'mod':
      return record.main - compare.number;
    case 'lease':
      return record.lease === compare.lease ? 0 : record.lease > compare.lease ? 1 : -1;
    case 'value':
      return Buffer.compare(keyspace.read(record).value, compare.value);
  }
}

function checkPlanned(context: TxnContext, op: PlainOp | Plan): void {
  if (op.type === 'plan') {
    for (const inner of op.ops) checkPlanned(context, inner);
    return;
  }
  const { keyspace } = context;
  if (op.type === 'range') checkRevision(op.revision, context.now(), context.compactRevision);
  if (op.type !== 'put') return;
  if ((op.ignoreValue || op.ignoreLease) && !keyspace.current(keyToString(op.key)))
    throw new StoreError('key-not-found');
  const lease = op.lease ?? 0n;
  if (lease !== 0n && !context.hasLease(lease)) throw new StoreError('lease-not-found');
}

function* runPlan(context: TxnContext, plan: Plan, meter: WorkMeter): Incremental<TxnResult> {
  const responses: OpResult[] = [];
  for (const op of plan.ops) {
    if (op.type === 'plan') {
      responses.push({ type: 'txn', ...(yield* runPlan(context, op, meter)) });
      continue;
    }
    responses.push(yield* runOp(context, op, meter));
    yield* chargeWork(meter, 0, context.keyspace.sliceBudget);
  }
  return { revision: context.now(), succeeded: plan.succeeded, responses };
}

function* runOp(
  { keyspace, now, shouldReturn }: TxnContext,
  op: PlainOp,
  meter: WorkMeter,
): Incremental<OpResult> {
  const collect = (query: RangeQuery): Incremental<RangeResult> => {
    // Skip reading values that would be discarded.
    const effectiveQuery = shouldReturn?.([]) === false ? { ...query, countOnly: true } : query;
    return collectRange(keyspace, effectiveQuery, now(), meter, shouldReturn);
  };
  switch (op.type) {
    case 'put': {
      const { prevKv } = runPut(keyspace, op, meter);
      return prevKv && shouldReturn?.([prevKv]) !== false
        ? { type: 'put', prevKv }
        : { type: 'put' };
    }
    case 'delete': {
      const range = { key: op.key, ...(op.end && { end: op.end }) };
      const { kvs: prevKvs } = op.prevKv ? yield* collect(range) : { kvs: [] };
      return { type: 'delete', deleted: yield* keyspace.deleteRange(op, meter), prevKvs };
    }
    case 'range':
      return { type: 'range', ...(yield* collect(op)) };
  }
}

/** Returns the previous key-value if the request asks for it. */
function runPut(
  keyspace: Keyspace,
  op: PutOp,
  meter: WorkMeter,
): { prevKv?: KeyValue | undefined } {
  const needsOld = op.prevKv || op.ignoreValue || op.ignoreLease;
  const entry = needsOld ? keyspace.current(keyToString(op.key)) : undefined;
  let old: KeyValue | undefined;
  if (entry !== undefined) {
    old =
      op.prevKv || op.ignoreValue
        ? keyspace.read(entry)
        : keyspace.readWithoutValue(entry.key, entry);
  }
  const value = op.ignoreValue ? (old?.value ?? op.value) : op.value;
  const lease = op.ignoreLease ? (old?.lease ?? 0n) : (op.lease ?? 0n);
  keyspace.put(op.key, value, lease);
  meter.work += entryWork(value.length) + (old === undefined ? 0 : entryWork(old.value.length));
  return { prevKv: op.prevKv ? old : undefined };
}
