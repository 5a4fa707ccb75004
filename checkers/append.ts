// Builds a map of lists. Map.groupBy needs Node.js 21.

/** Adds the item to the list of its key. An item without a key is left out. */
export function append<K, T>(lists: Map<K, T[]>, key: K | undefined, item: T): void {
  if (key === undefined) return;
  const list = lists.get(key) ?? [];
  list.push(item);
  lists.set(key, list);
}

/** Returns the items of each key, in the order of their first appearance. */
export function groupBy<K, T>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const lists = new Map<K, T[]>();
  for (const item of items) append(lists, keyOf(item), item);
  return lists;
}

/** Keeps the first item with each key. */
export const uniqueBy = <T>(items: readonly T[], keyOf: (item: T) => unknown): T[] =>
  [...groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1));

/** Returns the first item with the highest score. */
export function maxBy<T>(items: readonly T[], scoreOf: (item: T) => number): T | undefined {
  const scores = items.map(scoreOf);
  return items[scores.indexOf(scores.reduce((a, b) => Math.max(a, b), -Infinity))];
}
