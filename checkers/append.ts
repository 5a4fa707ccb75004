// Builds a map of lists. Map.groupBy needs Node.js 21.

/** Adds the item to the list of its key. An item without a key is left out. */
export function append<K, T>(lists: Map<K, T[]>, key: K | undefined, item: T): void {
  if (key === undefined) return;
  const list = lists.get(key) ?? [];
  list.push(item);
  lists.set(key, list);
}
