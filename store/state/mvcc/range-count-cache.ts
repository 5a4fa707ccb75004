// PageCounts: how many keys follow a page that was read. etcd's answer counts the whole range whatever its limit, so reading
// a million keys page by page would count half a million of them each time. At one revision nothing changes: what was
// counted for a page is known for the next.
import { keyText } from '../../backend/sorted-map.js';

/** Counting fewer takes no time. */
const countMin = 1_000;
const pagesMax = 1_000;
const keyBytesMax = 1_000;

interface Range {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

export class PageCounts {
  /** The oldest first. */
  readonly #counts = new Map<string, number>();

  find({ key, end }: Range, revision: number): number | undefined {
    if (this.#counts.size === 0 || !end) return undefined;
    return this.#counts.get(nameOf(keyText(key), end, revision));
  }

  /** `left` keys follow `last` in the range at that revision. */
  keep({ end }: Range, revision: number, last: Uint8Array, left: number): void {
    if (!end || left < countMin || last.length + end.length > keyBytesMax) return;
    // The next page begins behind the last key.
    this.#counts.set(nameOf(`${keyText(last)}\0`, end, revision), left);
    if (this.#counts.size <= pagesMax) return;
    const [oldest] = this.#counts.keys();
    if (oldest !== undefined) this.#counts.delete(oldest);
  }
}

// The lengths keep apart what the texts alone would not.
const nameOf = (start: string, end: Uint8Array, revision: number): string =>
  `${revision} ${start.length} ${start}${keyText(end)}`;
