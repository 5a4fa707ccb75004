// Consecutive entries of a B-tree whose keys end in the entries' paths. Each key has passed through
// `toUtf8SortKey`, so that the tree has the order of the store.
import sortedBtree from 'sorted-btree';
import { compareUtf8, toUtf8SortKey } from '../../apimachinery/utf8-compare.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import type { StoredEntry } from './entry.ts';

const { default: BTree } = sortedBtree;

/** A clone takes constant time, and shares its nodes until one of the trees changes them. */
export type EntryTree = InstanceType<typeof BTree<string, StoredEntry>>;

export const createEntryTree = (): EntryTree => new BTree(undefined, compareAscending);

/** Entries in the order of their paths. */
export type OrderedEntries = Pick<EntryRange, 'take' | typeof Symbol.iterator>;

export class EntryRange {
  readonly #tree: EntryTree;
  readonly #prefix: string;
  readonly #start: string;

  /** Covers the keys that begin with `prefix`, which is empty or ends in a slash, from `prefix + start`. */
  constructor(tree: EntryTree, prefix: string, start = '') {
    this.#tree = tree;
    this.#prefix = toUtf8SortKey(prefix);
    this.#start = toUtf8SortKey(prefix + start);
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

/** The union of ranges, such as those of the values of `app in (web,db)`. */
export class MergedRanges implements OrderedEntries {
  readonly #ranges: readonly EntryRange[];

  constructor(ranges: readonly EntryRange[]) {
    this.#ranges = ranges;
  }

  take(max = Infinity): StoredEntry[] {
    const found: StoredEntry[] = [];
    for (const entry of this) if (found.push(entry) >= max) break;
    return found;
  }

  *[Symbol.iterator](): Generator<StoredEntry> {
    /** The next entry of each range that has not ended. */
    const heads: { entry: StoredEntry; rest: Iterator<StoredEntry> }[] = [];
    const advance = (rest: Iterator<StoredEntry>): void => {
      const next = rest.next();
      if (next.done !== true) heads.push({ entry: next.value, rest });
      heads.sort((a, b) => compareUtf8(a.entry.key, b.entry.key));
    };
    for (const range of this.#ranges) advance(range[Symbol.iterator]());
    for (let head = heads.shift(); head !== undefined; head = heads.shift()) {
      yield head.entry;
      advance(head.rest);
    }
  }
}
