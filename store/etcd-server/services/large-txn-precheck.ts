// LongWrites: a write is made only once, so that whether it will give back much is asked before, by reading what it would read. Of those that
// give back a few keys a few are made without that: nearly all do, and hardly one finds long values.
import { StoreError } from '../../errors.js';
import type { KeyValue, Op, RangeOp, Txn, TxnResult } from '../../kv.js';
import type { NodeStore } from '../../member-api.js';
import { longBytes, overheadBytes, type AnswerSize, type LongAnswers } from './response-memory-budget.js';

/** No more than these may come back: it is not worth a question. */
const fewKeys = 4;
/** Of writes that were not asked about: each may be as long as a request, some megabytes. */
const unaskedKeysMax = 64;

/** Ends the reading: that is enough to know. */
class Enough extends Error {}

export class LongWrites {
  readonly #answers: LongAnswers;
  #unaskedKeys = 0;

  constructor(answers: LongAnswers) {
    this.#answers = answers;
  }

  /** Throws what AnswerSize.beginOnce throws, before anything is written. */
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

/** As of now: keys may be written until the write is made. */
async function givesMuch(store: NodeStore, txn: Txn): Promise<boolean> {
  const { compare } = txn;
  const [success, failure] = [readsIn(txn.success), readsIn(txn.failure)];
  // A transaction reads what it has written itself, as often as it likes. Only one of the two is made: most write in one, read in the other.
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
    // What is wrong with it the write itself will say.
    if (error instanceof Enough || error instanceof StoreError) return true;
    throw error;
  }
}

/** At most, of those that come back. */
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

/** What they read, nested ones too: into one array, since each level that copies those below it costs as much again. */
function readsIn(ops: readonly Op[], reads: RangeOp[] = []): readonly RangeOp[] {
  for (const op of ops) {
    if (op.type === 'txn') {
      readsIn(op.txn.success, reads);
      readsIn(op.txn.failure, reads);
    } else if (keysOf(op) > 0) reads.push(readOf(op));
  }
  return reads;
}

/** From this member's state and in any order: to sort, all of it would be read first. */
function readOf(op: Exclude<Op, { type: 'txn' }>): RangeOp {
  if (op.type === 'range') {
    const { sort, limit = 0, ...range } = op;
    return { ...range, limit: sort === undefined ? limit : 0, linearizable: false };
  }
  const end = op.type === 'delete' ? op.end : undefined;
  return { type: 'range', key: op.key, ...(end && { end }), linearizable: false };
}
