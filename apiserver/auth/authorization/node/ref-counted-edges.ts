// A set of reference-counted graph edges. An edge can be added more than once, because several Pods
// can link the same Secret to a node.

type Counts = Map<string, number>;

const none: ReadonlyMap<string, number> = new Map();

export class CountedPairs {
  readonly #of = new Map<string, Counts>();

  /** Returns the targets of the edges from `key`, with their reference counts. */
  of(key: string): ReadonlyMap<string, number> {
    return this.#of.get(key) ?? none;
  }

  has(key: string, other: string): boolean {
    return this.#of.get(key)?.has(other) === true;
  }

  add(key: string, other: string): void {
    const counts: Counts = this.#of.get(key) ?? new Map<string, number>();
    if (counts.size === 0) this.#of.set(key, counts);
    counts.set(other, (counts.get(other) ?? 0) + 1);
  }

  remove(key: string, other: string): void {
    const counts = this.#of.get(key);
    const count = counts?.get(other);
    if (counts === undefined || count === undefined) return;
    if (count > 1) counts.set(other, count - 1);
    else counts.delete(other);
    if (counts.size === 0) this.#of.delete(key);
  }
}
