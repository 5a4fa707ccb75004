// Estimates a write's response size before applying it, because a write cannot be rerun when the
// memory budget is exhausted. The estimate performs the transaction's reads in advance. A limited
// number of writes that return few keys, which is the common case, skip it.
import { StoreError } from '../../errors.js';
import type { KeyValue, Op, RangeOp, Txn, TxnResult } from '../../kv.js';
import type { NodeStore } from '../../member-api.js';
import {
  longBytes,
  overheadBytes,
  type AnswerSize,
  type LongAnswers,
} from './response-memory-budget.js';

/** A write that returns at most this many keys may skip the precheck. */
const fewKeys = 4;
/** Bounds the keys of unchecked writes in flight. Each value can be several megabytes. */
const unaskedKeysMax = 64;

/** Stops the precheck once the response is known to be large. */
class Enough extends Error {}

export class LongWrites {
  readonly #answers: LongAnswers;
  #unaskedKeys = 0;

  constructor(answers: LongAnswers) {
    this.#answers = answers;
  }

  /** Applies the transaction. Budget errors are thrown before anything is written. */
  async make(store: NodeStore, txn: Txn, size: AnswerSize): Promise<TxnResult> {
    if (size.isOnce) return store.txn(txn);
    const keys = keysOf({ type: 'txn', txn });
    const isUnasked =
      keys === 0 ||
      (keys <= fewKeys && this.#unaskedKeys + keys <= unaskedKeysMax && !this.#answers.isCrowded);
    size.beginOnce(!isUnasked && (await givesMuch(store, txn)));
    if (!isUnasked) return store.txn(txn);
    this.#unaskedKeys += keys;
    try {
      return await store.txn(txn);
    } finally {
      this.#unaskedKeys -= keys;
    }
  }
}

/** This is an estimate, because keys can change before the write is applied. */
async function givesMuch(store: NodeStore, txn: Txn): Promise<boolean> {
  const { compare } = txn;
  const [success, failure] = [readsIn(txn.success), readsIn(txn.failure)];
  // A txn can read its own writes repeatedly. Each branch is checked separately, because only one
  // runs, and most txns write in one branch and read in the other.
  if (writtenBytes(txn.success) * success.length > longBytes) return true;
  if (writtenBytes(txn.failure) * failure.length > longBytes) return true;
  let bytes = 0;
  const count = (kvs: readonly KeyValue[]): void => {
    for (const { key, value } of kvs) bytes += key.length + value.length + overheadBytes;
    if (bytes > longBytes) throw new Enough();
  };
  try {
    await store.txn({ compare, success, failure }, count);
    return false;
  } catch (error) {
    // The write itself will report any StoreError.
    if (error instanceof Enough || error instanceof StoreError) return true;
    throw error;
  }
}

/** An upper bound on the number of keys that an op returns. */
function keysOf(op: Op): number {
  if (op.type === 'txn') return Math.max(keysIn(op.txn.success), keysIn(op.txn.failure));
  if (op.type === 'range' ? op.countOnly === true : op.prevKv !== true) return 0;
  if (op.type === 'put' || op.end === undefined) return 1;
  const { limit = 0 } = op.type === 'range' ? op : {};
  return limit > 0 ? limit : Infinity;
}

function keysIn(ops: readonly Op[]): number {
  let keys = 0;
  for (const op of ops) keys += keysOf(op);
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
function readsIn(ops: readonly Op[], reads: RangeOp[] = []): readonly RangeOp[] {
  for (const op of ops) {
    if (op.type === 'txn') {
      readsIn(op.txn.success, reads);
      readsIn(op.txn.failure, reads);
    } else if (keysOf(op) > 0) reads.push(readOf(op));
  }
  return reads;
}

/** The read is serializable and unsorted, because sorting would load the whole range first. */
function readOf(op: Exclude<Op, { type: 'txn' }>): RangeOp {
  if (op.type === 'range') {
    const { sort, limit = 0, ...range } = op;
    return { ...range, limit: sort === undefined ? limit : 0, linearizable: false };
  }
  const end = op.type === 'delete' ? op.end : undefined;
  return { type: 'range', key: op.key, ...(end && { end }), linearizable: false };
}
