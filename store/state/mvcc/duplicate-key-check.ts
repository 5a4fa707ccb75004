// Rejects a transaction branch that could put a key twice, or both put and delete it, as etcd does.
//
// Only one branch of a nested transaction runs, but any branches of two nested transactions can run
// together. A branch is walked in the order deletes, nested transactions, puts. Each put must not
// be put or deleted by anything walked earlier that can run with it. This order reproduces etcd's
// rule that a nested transaction may delete what an earlier one has put.
import { StoreError } from '../../errors.ts';
import type { Op } from '../../kv.ts';
import { keyToString, toStringRange, type StringRange } from '../../backend/sorted-map.ts';

interface Branch {
  readonly puts: string[];
  readonly deletes: StringRange[];
  readonly txns: (readonly [Branch, Branch])[];
  /** The number of writes and branches that it contains. */
  size: number;
}

/** Throws StoreError 'duplicate-key'. Takes O(n log² n) for n writes, however they are nested. */
export function checkDuplicateKeys(ops: readonly Op[]): void {
  // A single operation cannot conflict. Most transactions from an API server return here.
  if (ops.length === 0 || (ops.length === 1 && ops[0]?.type !== 'txn')) return;
  const keys: string[] = [];
  const branch = readBranch(ops, keys);
  new Writes(keys.sort()).walk(branch);
}

function readBranch(ops: readonly Op[], keys: string[]): Branch {
  const branch: Branch = { puts: [], deletes: [], txns: [], size: 1 };
  for (const op of ops) {
    if (op.type === 'put') {
      const key = keyToString(op.key);
      keys.push(key);
      branch.puts.push(key);
    } else if (op.type === 'delete') branch.deletes.push(toStringRange(op.key, op.end));
    else if (op.type === 'txn') {
      const txn = [readBranch(op.txn.success, keys), readBranch(op.txn.failure, keys)] as const;
      branch.txns.push(txn);
      branch.size += txn[0].size + txn[1].size;
    }
  }
  branch.size += branch.puts.length + branch.deletes.length;
  return branch;
}

/** The writes walked so far that can run together with the next ones. */
class Writes {
  /** All keys that the transaction puts, sorted. Delete ranges are mapped to index ranges in it. */
  readonly #keys: readonly string[];
  readonly #put = new Set<string>();
  readonly #deleted: Coverage;

  constructor(keys: readonly string[]) {
    this.#keys = keys;
    this.#deleted = new Coverage(keys.length);
  }

  walk({ puts, deletes, txns }: Branch): void {
    for (const range of deletes) this.#count(range, 1);
    for (const [success, failure] of txns) {
      // The branches exclude each other. Undoing the smaller one bounds how often a write is
      // undone.
      const [small, large] = success.size < failure.size ? [success, failure] : [failure, success];
      this.walk(small);
      this.#undo(small);
      this.walk(large);
      this.#redo(small);
    }
    for (const key of puts) {
      if (this.#put.has(key) || this.#deleted.at(this.#indexOf(key)) > 0)
        throw new StoreError('duplicate-key');
      this.#put.add(key);
    }
  }

  #undo({ puts, deletes, txns }: Branch): void {
    for (const key of puts) this.#put.delete(key);
    for (const range of deletes) this.#count(range, -1);
    for (const branch of txns.flat()) this.#undo(branch);
  }

  #redo({ puts, deletes, txns }: Branch): void {
    for (const key of puts) this.#put.add(key);
    for (const range of deletes) this.#count(range, 1);
    for (const branch of txns.flat()) this.#redo(branch);
  }

  #count({ start, end }: StringRange, times: 1 | -1): void {
    const first = this.#indexOf(start);
    const endIndex = end === undefined ? this.#keys.length : this.#indexOf(end);
    if (first < endIndex) this.#deleted.add(first, endIndex, times);
  }

  /** Returns the number of keys that sort before `key`. */
  #indexOf(key: string): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#keys[middle] ?? '') < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** A Fenwick tree over range boundaries that counts the ranges containing an index. */
class Coverage {
  readonly #sums: Int32Array;

  constructor(size: number) {
    this.#sums = new Int32Array(size + 1);
  }

  add(first: number, endIndex: number, times: number): void {
    this.#shift(first, times);
    this.#shift(endIndex, -times);
  }

  at(index: number): number {
    let sum = 0;
    for (let node = index + 1; node > 0; node -= node & -node) sum += this.#sums[node] ?? 0;
    return sum;
  }

  #shift(index: number, by: number): void {
    for (let node = index + 1; node < this.#sums.length; node += node & -node)
      this.#sums[node] = (this.#sums[node] ?? 0) + by;
  }
}
