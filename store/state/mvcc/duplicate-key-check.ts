// Refuses a branch of a transaction that could write a key twice, as etcd does: put it two times, or put and delete it.
//
// Of a nested txn one branch runs, of two nested txns any two branches. So a branch is walked as its deletes, its nested
// txns, then its puts, and each put must find its key as it was: not put and not deleted by anything walked before that can
// run with it. That a nested txn may delete what an earlier one has put is etcd's rule, and follows from this order.
import { StoreError } from '../../errors.js';
import type { Op } from '../../kv.js';
import { keyText, textRange, type TextRange } from '../../backend/sorted-map.js';

interface Branch {
  readonly puts: string[];
  readonly deletes: TextRange[];
  readonly txns: (readonly [Branch, Branch])[];
  /** How many writes and branches are in it. */
  size: number;
}

/** Throws StoreError. Takes n log² n of all writes, however they are nested. */
export function checkWrittenKeys(ops: readonly Op[]): void {
  // One plain op cannot collide with anything: most txns of an API server end here.
  if (ops.length === 0 || (ops.length === 1 && ops[0]?.type !== 'txn')) return;
  const keys: string[] = [];
  const branch = readBranch(ops, keys);
  new Writes(keys.sort()).walk(branch);
}

function readBranch(ops: readonly Op[], keys: string[]): Branch {
  const branch: Branch = { puts: [], deletes: [], txns: [], size: 1 };
  for (const op of ops) {
    if (op.type === 'put') {
      const key = keyText(op.key);
      keys.push(key);
      branch.puts.push(key);
    } else if (op.type === 'delete') branch.deletes.push(textRange(op.key, op.end));
    else if (op.type === 'txn') {
      const txn = [readBranch(op.txn.success, keys), readBranch(op.txn.failure, keys)] as const;
      branch.txns.push(txn);
      branch.size += txn[0].size + txn[1].size;
    }
  }
  branch.size += branch.puts.length + branch.deletes.length;
  return branch;
}

/** What was walked and can run together with what comes next. */
class Writes {
  /** All that the transaction puts anywhere, in order: a range is from the first of them that it holds to the last. */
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
      // What one branch writes does not count for the other. The smaller one is set aside, so that no write is too often.
      const [small, large] = success.size < failure.size ? [success, failure] : [failure, success];
      this.walk(small);
      this.#setAside(small);
      this.walk(large);
      this.#bringBack(small);
    }
    for (const key of puts) {
      if (this.#put.has(key) || this.#deleted.at(this.#placeOf(key)) > 0)
        throw new StoreError('duplicate-key');
      this.#put.add(key);
    }
  }

  #setAside({ puts, deletes, txns }: Branch): void {
    for (const key of puts) this.#put.delete(key);
    for (const range of deletes) this.#count(range, -1);
    for (const branch of txns.flat()) this.#setAside(branch);
  }

  #bringBack({ puts, deletes, txns }: Branch): void {
    for (const key of puts) this.#put.add(key);
    for (const range of deletes) this.#count(range, 1);
    for (const branch of txns.flat()) this.#bringBack(branch);
  }

  #count({ start, end }: TextRange, times: 1 | -1): void {
    const first = this.#placeOf(start);
    const behind = end === undefined ? this.#keys.length : this.#placeOf(end);
    if (first < behind) this.#deleted.add(first, behind, times);
  }

  /** How many keys come before it. */
  #placeOf(key: string): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#keys[middle] ?? '') < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** How many ranges hold a place (a Fenwick tree of the places where ranges begin and end). */
class Coverage {
  readonly #sums: Int32Array;

  constructor(places: number) {
    this.#sums = new Int32Array(places + 1);
  }

  add(first: number, behind: number, times: number): void {
    this.#shift(first, times);
    this.#shift(behind, -times);
  }

  at(place: number): number {
    let sum = 0;
    for (let node = place + 1; node > 0; node -= node & -node) sum += this.#sums[node] ?? 0;
    return sum;
  }

  #shift(place: number, by: number): void {
    for (let node = place + 1; node < this.#sums.length; node += node & -node)
      this.#sums[node] = (this.#sums[node] ?? 0) + by;
  }
}
