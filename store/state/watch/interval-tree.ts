// An interval tree that finds the items whose key range contains a key. It is an array sorted by
// range start, in which the midpoint of each subarray records that subarray's greatest end. Equal
// ranges share a node, so a thousand watchers of one prefix cost one comparison. The tree is
// rebuilt lazily, because changes are rarer than lookups.
import { compareKeys, laterEnd, type StringRange } from '../../backend/sorted-map.ts';

interface Group<T> {
  readonly range: StringRange;
  readonly items: Set<T>;
}

export class IntervalTree<T> {
  readonly #groups = new Map<string, Group<T>>();
  #sorted: readonly Group<T>[] | undefined;
  /** The greatest end in each midpoint's subtree. Undefined means unbounded. */
  #greatestEnd: (string | undefined)[] = [];

  add(range: StringRange, item: T): void {
    const name = rangeId(range);
    const group = this.#groups.get(name);
    if (group) group.items.add(item);
    else {
      this.#groups.set(name, { range, items: new Set([item]) });
      this.#sorted = undefined;
    }
  }

  remove(range: StringRange, item: T): void {
    const name = rangeId(range);
    const group = this.#groups.get(name);
    if (!group?.items.delete(item) || group.items.size > 0) return;
    this.#groups.delete(name);
    this.#sorted = undefined;
  }

  /** Visits every item whose range contains `key`. */
  forKey(key: string, visit: (item: T) => void): void {
    if (this.#groups.size === 0) return;
    const sorted = (this.#sorted ??= this.#build());
    this.#search(sorted, { low: 0, high: sorted.length }, key, visit);
  }

  #build(): readonly Group<T>[] {
    const sorted = [...this.#groups.values()].sort((a, b) =>
      compareKeys(a.range.start, b.range.start),
    );
    this.#greatestEnd = new Array<string | undefined>(sorted.length).fill('');
    this.#fillEnds(sorted, 0, sorted.length);
    return sorted;
  }

  #fillEnds(sorted: readonly Group<T>[], low: number, high: number): string | undefined {
    if (low >= high) return '';
    const middle = (low + high) >>> 1;
    const left = this.#fillEnds(sorted, low, middle);
    const right = this.#fillEnds(sorted, middle + 1, high);
    const greatest = laterEnd(laterEnd(left, right), sorted[middle]?.range.end);
    this.#greatestEnd[middle] = greatest;
    return greatest;
  }

  #search(
    sorted: readonly Group<T>[],
    { low, high }: { low: number; high: number },
    key: string,
    visit: (item: T) => void,
  ): void {
    if (low >= high) return;
    const middle = (low + high) >>> 1;
    const greatest = this.#greatestEnd[middle];
    if (greatest !== undefined && greatest <= key) return;
    this.#search(sorted, { low, high: middle }, key, visit);
    const group = sorted[middle];
    if (group === undefined || group.range.start > key) return;
    if (group.range.end === undefined || key < group.range.end) group.items.forEach(visit);
    this.#search(sorted, { low: middle + 1, high }, key, visit);
  }
}

/** The length prefix makes the result unique for any key bytes. */
function rangeId({ start, end }: StringRange): string {
  return end === undefined ? `${start.length}+${start}` : `${start.length} ${start}${end}`;
}
