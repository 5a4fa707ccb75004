// A set of reference-counted graph edges. An edge can be added more than once, because several Pods
// can link the same Secret to a node.

type Counts = Map<string, number>;

const none: ReadonlyMap<string, number> = new Map();

export class RefCountedEdges {
  readonly #edges = new Map<string, Counts>();

  /** Returns the targets of the edges from `key`, with their reference counts. */
  targets(key: string): ReadonlyMap<string, number> {
    return this.#edges.get(key) ?? none;
  }

  has(key: string, target: string): boolean {
    return this.#edges.get(key)?.has(target) === true;
  }

  add(key: string, target: string): void {
    const counts: Counts = this.#edges.get(key) ?? new Map<string, number>();
    if (counts.size === 0) this.#edges.set(key, counts);
    counts.set(target, (counts.get(target) ?? 0) + 1);
  }

  remove(key: string, target: string): void {
    const counts = this.#edges.get(key);
    const count = counts?.get(target);
    if (counts === undefined || count === undefined) return;
    if (count > 1) counts.set(target, count - 1);
    else counts.delete(target);
    if (counts.size === 0) this.#edges.delete(key);
  }
}
