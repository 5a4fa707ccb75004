// Estimates a write's response size before applying it, because a write cannot be rerun when the
// memory budget is exhausted. The estimate performs the transaction's reads in advance. A limited
// number of writes that return few keys, which is the common case, skip it.
import { StoreError } from '../../errors.ts';
import type { KeyValue, Op, RangeOp, Txn, TxnResult } from '../../kv.ts';
import type { MemberKeyValueStore } from '../../member-api.ts';
import { minChargedBytes, type ResponseHold } from '../../../runtime/memory/response-hold.ts';
import type { ResponseShare } from '../../../runtime/memory/response-share.ts';
import { sizeOfKeyValues } from './response-size.ts';

/** A write that returns at most this many keys may skip the precheck. */
const fewKeys = 4;
/** Bounds the keys of unchecked writes in flight. Each value can be several megabytes. */
const maxUncheckedKeys = 64;

/** Stops the precheck once the response is known to be large. */
class ThresholdExceeded extends Error {}

export class LargeTxnPrecheck {
  readonly #share: ResponseShare;
  #uncheckedKeys = 0;

  constructor(share: ResponseShare) {
    this.#share = share;
  }

  /** Applies the transaction. Budget errors are thrown before anything is written. */
  async apply(store: MemberKeyValueStore, txn: Txn, hold: ResponseHold): Promise<TxnResult> {
    if (hold.isAdmittedWrite) return store.txn(txn);
    const keys = maxReturnedKeys({ type: 'txn', txn });
    const skipsPrecheck =
      keys === 0 ||
      (keys <= fewKeys &&
        this.#uncheckedKeys + keys <= maxUncheckedKeys &&
        !this.#share.isHalfFull);
    hold.beginWrite(!skipsPrecheck && (await hasLargeResponse(store, txn)));
    if (!skipsPrecheck) return store.txn(txn);
    this.#uncheckedKeys += keys;
    try {
      return await store.txn(txn);
    } finally {
      this.#uncheckedKeys -= keys;
    }
  }
}

/** This is an estimate, because keys can change before the write is applied. */
async function hasLargeResponse(store: MemberKeyValueStore, txn: Txn): Promise<boolean> {
  const { compare } = txn;
  const [success, failure] = [collectReads(txn.success), collectReads(txn.failure)];
  // A txn can read its own writes repeatedly. Each branch is checked separately, because only one
  // runs, and most txns write in one branch and read in the other.
  if (writtenBytes(txn.success) * success.length > minChargedBytes) return true;
  if (writtenBytes(txn.failure) * failure.length > minChargedBytes) return true;
  let bytes = 0;
  const count = (kvs: readonly KeyValue[]): void => {
    bytes += sizeOfKeyValues(kvs);
    if (bytes > minChargedBytes) throw new ThresholdExceeded();
  };
  try {
    await store.txn({ compare, success, failure }, count);
    return false;
  } catch (error) {
    // The write itself will report any StoreError.
    if (error instanceof ThresholdExceeded || error instanceof StoreError) return true;
    throw error;
  }
}

/** An upper bound on the number of keys that an op returns. */
function maxReturnedKeys(op: Op): number {
  if (op.type === 'txn')
    return Math.max(sumReturnedKeys(op.txn.success), sumReturnedKeys(op.txn.failure));
  if (op.type === 'range' ? op.countOnly === true : op.prevKv !== true) return 0;
  if (op.type === 'put' || op.end === undefined) return 1;
  const { limit = 0 } = op.type === 'range' ? op : {};
  return limit > 0 ? limit : Infinity;
}

function sumReturnedKeys(ops: readonly Op[]): number {
  let keys = 0;
  for (const op of ops) keys += maxReturnedKeys(op);
  return keys;
}

function writtenBytes(ops: readonly Op[]): number {
  let bytes = 0;
  for (const op of ops) {
    if (op.type === 'put') bytes += op.key.length + op.value.length;
    else if (op.type === 'txn') bytes += writtenBytes([...op.txn.success, ...op.txn.failure]);
  }
  return bytes;
}

/** Collects the reads of all nesting levels into one array, to avoid copying at every level. */
function collectReads(ops: readonly Op[], reads: RangeOp[] = []): readonly RangeOp[] {
  for (const op of ops) {
    if (op.type === 'txn') {
      collectReads(op.txn.success, reads);
      collectReads(op.txn.failure, reads);
    } else if (maxReturnedKeys(op) > 0) reads.push(toPrecheckRead(op));
  }
  return reads;
}

/** The read is serializable and unsorted, because sorting would load the whole range first. */
function toPrecheckRead(op: Exclude<Op, { type: 'txn' }>): RangeOp {
  if (op.type === 'range') {
    const { sort, limit = 0, ...range } = op;
    return { ...range, limit: sort === undefined ? limit : 0, linearizable: false };
  }
  const end = op.type === 'delete' ? op.end : undefined;
  return { type: 'range', key: op.key, ...(end && { end }), linearizable: false };
}
