// Merges an applied configuration into a live value. Fields that the configuration omits are kept;
// `pruneFields` removes them afterwards.
import { ownValue, setKey } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import type { ListType, MapType, Type } from '../../apimachinery/compiled-type.ts';
import { asMap, tryItemElement, groupItems, mapFieldType, definedKeys } from './typed-value.ts';

/**
 * Mutates neither value; the result may share structure with both. Atomic values are replaced by the
 * applied value. An applied null or empty value removes nothing from a granular map or list.
 */
export function mergeValues(type: Type, live: Json, applied: Json): Json {
  const { map, list } = type;
  if (typeof live !== 'object' || live === null) return applied;
  if (Array.isArray(live)) {
    if (list === undefined || list.kind === 'atomic' || live.length === 0) return applied;
    if (Array.isArray(applied)) return mergeLists(list, live, applied);
  } else {
    if (map === undefined || map.isAtomic || definedKeys(live).length === 0) return applied;
    const appliedMap = asMap(applied);
    if (appliedMap !== undefined) return mergeMaps(map, live, appliedMap);
  }
  return applied === null ? live : applied;
}

function mergeMaps(map: MapType, live: JsonObject, applied: JsonObject): JsonObject {
  const result: JsonObject = {};
  for (const name of Object.keys(live)) {
    const [old, appliedValue] = [live[name], ownValue(applied, name)];
    if (old === undefined) continue;
    const value =
      appliedValue === undefined ? old : mergeValues(mapFieldType(map, name), old, appliedValue);
    setKey(result, name, value);
  }
  for (const name of Object.keys(applied)) {
    const appliedValue = applied[name];
    if (appliedValue !== undefined && ownValue(live, name) === undefined)
      setKey(result, name, appliedValue);
  }
  return result;
}

/**
 * Merges associative lists in the configuration's order. Items that are only in the live list keep
 * their position relative to the shared items.
 */
function mergeLists(list: ListType, live: readonly Json[], applied: readonly Json[]): Json[] {
  const appliedByKey = groupItems(list, applied);
  const shared = new Map<string, SharedItem>();
  const liveOnly: LiveOnlyItem[] = [];
  for (const [index, item] of live.entries()) {
    const element = tryItemElement(list, item);
    const first = element === undefined ? undefined : shared.get(element);
    if (element === undefined || !appliedByKey.has(element)) liveOnly.push({ index, item });
    else if (first === undefined) shared.set(element, { indexes: [index], item });
    else {
      first.indexes.push(index);
      liveOnly.push({ index, item: undefined });
    }
  }
  const result = new ListMerger(liveOnly);
  for (const [element, [item]] of appliedByKey) {
    const old = shared.get(element);
    if (old === undefined) result.addNew(item);
    else
      result.addShared(
        old.indexes,
        old.indexes.length > 1 ? item : mergeValues(list.item, old.item, item),
      );
  }
  return result.finish();
}

interface SharedItem {
  /**
   * Its indexes in the live list. If the key is duplicated, the applied item replaces all of them.
   */
  readonly indexes: number[];
  /** The first live item with this key. */
  readonly item: Json;
}

/** A live item that is not in the configuration. */
interface LiveOnlyItem {
  readonly index: number;
  /** Undefined for a later duplicate of a shared key, which only marks a position. */
  readonly item: Json | undefined;
}

/** Builds the merged list from the applied items, interleaving the live-only items. */
class ListMerger {
  readonly #items: Json[] = [];
  /** In live order, consumed from the front. */
  readonly #liveOnly: readonly LiveOnlyItem[];
  #liveOnlyConsumed = 0;
  #lastIndex = -1;
  /** New applied items, which are emitted before the next shared item. */
  #pendingNew: Json[] = [];

  constructor(liveOnly: readonly LiveOnlyItem[]) {
    this.#liveOnly = liveOnly;
  }

  addNew(item: Json): void {
    this.#pendingNew.push(item);
  }

  addShared(indexes: readonly number[], item: Json): void {
    // Undefined if the configuration reorders this item before the previous shared one. All
    // remaining live-only items are then emitted first.
    const index = indexes.find((one) => one > this.#lastIndex);
    const end = index ?? Infinity;
    for (; this.#liveOnlyConsumed < this.#liveOnly.length; this.#liveOnlyConsumed++) {
      const other = this.#liveOnly[this.#liveOnlyConsumed];
      if (other === undefined || other.index > end) break;
      if (other.item !== undefined) this.#items.push(other.item);
    }
    for (const one of this.#pendingNew) this.#items.push(one);
    this.#pendingNew = [];
    this.#items.push(item);
    this.#lastIndex = end;
  }

  finish(): Json[] {
    let placedCount = 0;
    for (const { item } of this.#liveOnly.slice(this.#liveOnlyConsumed)) {
      // The next new item takes the position of a removed duplicate.
      const next = item === undefined ? this.#pendingNew[placedCount++] : item;
      if (next !== undefined) this.#items.push(next);
    }
    for (const item of this.#pendingNew.slice(placedCount)) this.#items.push(item);
    return this.#items;
  }
}
