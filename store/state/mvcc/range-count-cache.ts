// Caches how many keys follow a page of a paginated range. etcd's response counts the whole range
// regardless of the limit, so paging through a million keys would otherwise count half a million
// per page on average. The count at a fixed revision never changes.
import { keyToString } from '../../backend/sorted-map.ts';

/** Smaller counts are cheap enough to recompute. */
const minCachedCount = 1_000;
const maxEntries = 1_000;
const maxKeyBytes = 1_000;

interface Range {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export class RangeCountCache {
  /** In insertion order, so the oldest is evicted first. */
  readonly #counts = new Map<string, number>();

  find({ key, end }: Range, revision: number): number | undefined {
    if (this.#counts.size === 0 || !end) return undefined;
    return this.#counts.get(cacheKey(keyToString(key), end, revision));
  }

  /** Records that `remaining` keys follow `last` in the range at this revision. */
  remember({ end }: Range, revision: number, last: Uint8Array, remaining: number): void {
    if (!end || remaining < minCachedCount || last.length + end.length > maxKeyBytes) return;
    // The next page starts immediately after the last key.
    this.#counts.set(cacheKey(`${keyToString(last)}\0`, end, revision), remaining);
    if (this.#counts.size <= maxEntries) return;
    const [oldest] = this.#counts.keys();
    if (oldest !== undefined) this.#counts.delete(oldest);
  }
}

// The length prefix makes the result unique for any key bytes.
const cacheKey = (start: string, end: Uint8Array, revision: number): string =>
  `${revision} ${start.length} ${start}${keyToString(end)}`;
