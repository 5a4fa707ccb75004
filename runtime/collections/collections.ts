// Helpers for maps and lists.

/** Adds the item to the list of its key. An item without a key is left out. */
export function append<K, T>(lists: Map<K, T[]>, key: K | undefined, item: T): void {
  if (key === undefined) return;
  getOrCompute(lists, key, () => []).push(item);
}

/** Keeps the first item with each key. */
export const uniqueBy = <T>(items: readonly T[], keyOf: (item: T) => unknown): T[] =>
  [...Map.groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1));

/** Returns the first item with the highest score. */
export function maxBy<T>(items: readonly T[], scoreOf: (item: T) => number): T | undefined {
  const scores = items.map(scoreOf);
  return items[scores.indexOf(scores.reduce((a, b) => Math.max(a, b), -Infinity))];
}

/**
 * Returns the value of a key, which is computed on its first use. VS Code's runtime lacks
 * `getOrInsertComputed` (see editors/README.md).
 */
export function getOrCompute<K, V>(
  map: Pick<Map<K, V>, 'has' | 'get'> & { set(key: K, value: V): unknown },
  key: K,
  compute: () => NoInfer<V>,
): V {
  if (!map.has(key)) map.set(key, compute());
  // Safe because the map has the key now.
  return map.get(key) as V;
}

/** Returns what can be reached from `start`, including `start`. */
export function closureOf<T>(start: Iterable<T>, next: (item: T) => Iterable<T>): Set<T> {
  // The loop also visits the items that it adds.
  const reached = new Set(start);
  for (const item of reached) for (const other of next(item)) reached.add(other);
  return reached;
}

/** Returns true if both lists have the identical items in the same order. */
export const areListsEqual = <T>(a: readonly T[], b: readonly T[]): boolean =>
  a.length === b.length && a.every((item, index) => item === b[index]);
