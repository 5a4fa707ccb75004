// Caches how many keys follow a page of a paginated range. etcd's response counts the whole range
// regardless of the limit, so paging through a million keys would otherwise count half a million
// per page on average. The count at a fixed revision never changes.
import { keyText } from '../../backend/sorted-map.js';

/** Smaller counts are cheap enough to recompute. */
const countMin = 1_000;
const pagesMax = 1_000;
const keyBytesMax = 1_000;

interface Range {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export class PageCounts {
  /** In insertion order, so the oldest is evicted first. */
  readonly #counts = new Map<string, number>();

  find({ key, end }: Range, revision: number): number | undefined {
    if (this.#counts.size === 0 || !end) return undefined;
    return this.#counts.get(nameOf(keyText(key), end, revision));
  }

  /** Records that `remaining` keys follow `last` in the range at this revision. */
  keep({ end }: Range, revision: number, last: Uint8Array, left: number): void {
    if (!end || left < countMin || last.length + end.length > keyBytesMax) return;
    // The next page starts immediately after the last key.
    this.#counts.set(nameOf(`${keyText(last)}\0`, end, revision), left);
    if (this.#counts.size <= pagesMax) return;
    const [oldest] = this.#counts.keys();
    if (oldest !== undefined) this.#counts.delete(oldest);
  }
}

// The length prefix makes the result unique for any key bytes.
const nameOf = (start: string, end: Uint8Array, revision: number): string =>
  `${revision} ${start.length} ${start}${keyText(end)}`;
