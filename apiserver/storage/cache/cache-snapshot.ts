// The objects and indexes of one kind at one revision, from which the pages of a list are read
// (KEP-4988). A snapshot costs memory only for what has changed since it was taken.
import type { WatchFilter } from './cache-watcher.ts';
import { indexPrefixOf } from './entry-indexes.ts';
import { EntryRange, MergedRanges, type EntryTree, type OrderedEntries } from './entry-range.ts';

/** Indexes are compared by counting up to this many of their candidates. */
const maxCountedCandidates = 2_000;
const maxKnownCounts = 256;

/** In all methods, `start` is the first path to include, without the filter's namespace. */
export class CacheSnapshot {
  readonly revision: number;
  /** How often the cache had been reset when the snapshot was taken. */
  readonly resetCount: number;
  readonly #entries: EntryTree;
  readonly #indexes: ReadonlyMap<string, EntryTree>;
  /** The number of objects from the start of each expected page, so that only the first counts. */
  readonly #knownCounts = new Map<string, number>();

  constructor(
    at: Pick<CacheSnapshot, 'revision' | 'resetCount'>,
    entries: EntryTree,
    indexes: ReadonlyMap<string, EntryTree>,
  ) {
    this.revision = at.revision;
    this.resetCount = at.resetCount;
    this.#entries = entries;
    this.#indexes = indexes;
  }

  /** Returns all objects in the filter's namespace. */
  inScope(filter: WatchFilter, start = ''): EntryRange {
    return new EntryRange(this.#entries, pathPrefixOf(filter), start);
  }

  /** Returns the shortest known range that has every object that the filter selects, in key order. */
  candidates(filter: WatchFilter, start = ''): OrderedEntries {
    const ranges = (filter.equalities ?? []).flatMap(({ attribute, values }): OrderedEntries[] => {
      const tree = this.#indexes.get(attribute.id);
      if (tree === undefined) return [];
      const parts = values.map(
        (value) => new EntryRange(tree, indexPrefixOf(value) + pathPrefixOf(filter), start),
      );
      return parts.length === 1 ? parts : [new MergedRanges(parts)];
    });
    const sizes =
      ranges.length > 1 ? ranges.map((range) => range.take(maxCountedCandidates).length) : [0];
    return ranges[sizes.indexOf(Math.min(...sizes))] ?? this.inScope(filter, start);
  }

  /** Counts the objects in scope after a page, which has all `size` objects before `next`. */
  countAfter(filter: WatchFilter, page: { start: string; size: number; next: string }): number {
    const keyOf = (start: string): string => JSON.stringify([filter.namespace, start]);
    const counts = this.#knownCounts;
    const total = counts.get(keyOf(page.start)) ?? this.inScope(filter, page.start).count();
    if (counts.size >= maxKnownCounts) counts.clear();
    counts.set(keyOf(page.next), total - page.size);
    return total - page.size;
  }
}

const pathPrefixOf = ({ namespace }: WatchFilter): string =>
  namespace === undefined ? '' : `${namespace}/`;
