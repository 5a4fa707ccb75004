// The objects of one kind by path (`namespace/name` or `name`). A B-tree keeps them in key order
// for lists. A Map serves single lookups, because comparing long similar keys took 5% of a GET.
import { bulkLoad } from 'sorted-btree/extended/bulkLoad.js';
import { toUtf8SortKey } from '../../apimachinery/utf8-compare.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { createEntryTree, EntryRange, type EntryTree } from './entry-range.ts';
import type { StoredEntry } from './entry.ts';

/** The default node size of sorted-btree. */
const maxNodeSize = 32;

export class EntryTable {
  readonly #byPath = new Map<string, StoredEntry>();
  #inOrder = createEntryTree();

  get size(): number {
    return this.#byPath.size;
  }

  cloneTree(): EntryTree {
    return this.#inOrder.clone();
  }

  /** Adds one page of entries. An empty table is bulk-loaded, which is five times faster. */
  load(entries: readonly StoredEntry[]): void {
    const paths = entries.map(({ path }) => toUtf8SortKey(path));
    // The store's byte order can differ from the tree's for keys that are not valid UTF-8.
    const isInOrder = paths.every((path, at) => at === 0 || (paths[at - 1] ?? '') < path);
    if (this.#byPath.size > 0 || !isInOrder) {
      for (const entry of entries) this.set(entry.path, entry);
      return;
    }
    for (const entry of entries) this.#byPath.set(entry.path, entry);
    this.#inOrder = bulkLoad(paths, [...entries], maxNodeSize, compareAscending);
  }

  get(path: string): StoredEntry | undefined {
    return this.#byPath.get(path);
  }

  set(path: string, entry: StoredEntry): void {
    this.#byPath.set(path, entry);
    this.#inOrder.set(toUtf8SortKey(path), entry);
  }

  delete(path: string): void {
    if (this.#byPath.delete(path)) this.#inOrder.delete(toUtf8SortKey(path));
  }

  /** Counts the objects in a namespace, stopping at `max`. */
  count(namespace: string | undefined, max: number): number {
    if (namespace === undefined) return Math.min(this.#byPath.size, max);
    return this.inNamespace(namespace, max).length;
  }

  values(): StoredEntry[] {
    return this.#inOrder.valuesArray();
  }

  inNamespace(namespace: string, max = Infinity): StoredEntry[] {
    // Admission lists the quotas and LimitRanges for every write, and there are usually none.
    return this.size === 0 ? [] : new EntryRange(this.#inOrder, `${namespace}/`).take(max);
  }
}
