// The objects of one kind by path (`namespace/name` or `name`). A B-tree keeps them in key order
// for lists. A Map serves single lookups, because comparing long similar keys took 5% of a GET.
import sortedBtree from 'sorted-btree';
import { bulkLoad } from 'sorted-btree/extended/bulkLoad.js';
import { compareAscending } from '../../../runtime/compare.js';
import type { StoredEntry } from './entry.js';

const { default: BTree } = sortedBtree;
/** The default node size of sorted-btree. */
const maxNodeSize = 32;

export class EntryTable {
  readonly #byPath = new Map<string, StoredEntry>();
  #inOrder = new BTree<string, StoredEntry>(undefined, compareAscending, maxNodeSize);

  /** Adds one page of entries. An empty table is bulk-loaded, which is five times faster. */
  load(entries: readonly StoredEntry[]): void {
    const paths = entries.map(({ path }) => path);
    // The store's byte order can differ from JavaScript's for keys that are not valid names.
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
    this.#inOrder.set(path, entry);
  }

  delete(path: string): void {
    if (this.#byPath.delete(path)) this.#inOrder.delete(path);
  }

  /** Counts the objects in a namespace, stopping at `max`. */
  count(namespace: string | undefined, max: number): number {
    if (namespace === undefined) return Math.min(this.#byPath.size, max);
    let count = 0;
    // '0' is the character after '/'.
    this.#inOrder.forRange(`${namespace}/`, `${namespace}0`, false, () =>
      ++count >= max ? { break: true } : undefined,
    );
    return count;
  }

  values(): StoredEntry[] {
    return this.#inOrder.valuesArray();
  }

  inNamespace(namespace: string): StoredEntry[] {
    const found: StoredEntry[] = [];
    // Admission lists the quotas and LimitRanges for every write, and there are usually none.
    if (this.#byPath.size === 0) return found;
    // '0' is the character after '/'.
    this.#inOrder.forRange(`${namespace}/`, `${namespace}0`, false, (_path, entry) => {
      found.push(entry);
    });
    return found;
  }
}
