// Consecutive entries of a B-tree whose keys end in the entries' paths.
import sortedBtree from 'sorted-btree';
import { compareAscending } from '../../../runtime/compare.js';
import type { StoredEntry } from './entry.js';

const { default: BTree } = sortedBtree;

/** A clone takes constant time, and shares its nodes until one of the trees changes them. */
export type EntryTree = InstanceType<typeof BTree<string, StoredEntry>>;

export const createEntryTree = (): EntryTree => new BTree(undefined, compareAscending);

export class EntryRange {
  readonly #tree: EntryTree;
  readonly #prefix: string;
  readonly #start: string;

  /** Covers the keys that begin with `prefix`, which is empty or ends in a slash, from `prefix + start`. */
  constructor(tree: EntryTree, prefix: string, start = '') {
    this.#tree = tree;
    this.#prefix = prefix;
    this.#start = prefix + start;
  }

  /** The first key after the range. '0' is the character after '/'. */
  get #end(): string {
    return this.#prefix === '' ? `${this.#tree.maxKey() ?? ''}\0` : `${this.#prefix.slice(0, -1)}0`;
  }

  count(): number {
    const tree = this.#tree;
    const isWholeTree = this.#start <= (tree.minKey() ?? '') && (tree.maxKey() ?? '') < this.#end;
    return isWholeTree ? tree.size : tree.forRange(this.#start, this.#end, false);
  }

  /** Returns the first `max` entries, where `max` is at least 1. */
  take(max = Infinity): StoredEntry[] {
    const found: StoredEntry[] = [];
    this.#tree.forRange(this.#start, this.#end, false, (_key, entry) =>
      found.push(entry) >= max ? { break: true } : undefined,
    );
    return found;
  }

  /** The tree must not change during the iteration. */
  *[Symbol.iterator](): Generator<StoredEntry> {
    const [firstBeyond] = this.#tree.values(this.#end);
    for (const entry of this.#tree.values(this.#start)) {
      if (entry === firstBeyond) return;
      yield entry;
    }
  }
}
