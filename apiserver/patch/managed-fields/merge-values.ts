// Merges an applied configuration into a live value. Fields that the configuration omits are kept;
// `pruneFields` removes them afterwards.
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { atOnce, membersPerStep, type Steps } from '../../apimachinery/incremental.js';
import type { ListType, MapType, Type } from '../../apimachinery/compiled-type.js';
import { getMember, setMember } from './safe-properties.js';
import { asMap, elementOrNothing, groupInSteps, memberType, namesOf } from './typed-value.js';

/**
 * Merges two values, either of which may be absent. Mutates neither; the result may share structure
 * with both.
 */
export const mergeValues = (
  type: Type,
  live: Json | undefined,
  applied: Json | undefined,
): Json | undefined => {
  if (live === undefined) return applied;
  return applied === undefined ? live : atOnce(merged(type, live, applied));
};

/** Like `mergeValues` for whole objects, but yields while processing large maps and lists. */
export function* mergeInSteps(
  type: Type,
  live: JsonObject,
  applied: JsonObject,
): Steps<JsonObject> {
  return asMap(yield* merged(type, live, applied)) ?? {};
}

/**
 * Atomic values are replaced by the applied value. An applied null or empty value removes nothing
 * from a granular map or list.
 */
function* merged(type: Type, live: Json, applied: Json): Steps<Json> {
  const { map, list } = type;
  if (typeof live !== 'object' || live === null) return applied;
  if (Array.isArray(live)) {
    if (list === undefined || list.kind === 'atomic' || live.length === 0) return applied;
    if (Array.isArray(applied)) return yield* mergedLists(list, live, applied);
  } else {
    if (map === undefined || map.isAtomic || namesOf(live).length === 0) return applied;
    const members = asMap(applied);
    if (members !== undefined) return yield* mergedMaps(map, live, members);
  }
  return applied === null ? live : applied;
}

function* mergedMaps(map: MapType, live: JsonObject, applied: JsonObject): Steps<JsonObject> {
  const result: JsonObject = {};
  let count = 0;
  for (const name of namesOf(live)) {
    const [old, sent] = [live[name], getMember(applied, name)];
    const value =
      old === undefined || sent === undefined
        ? old
        : yield* merged(memberType(map, name), old, sent);
    if (value !== undefined) setMember(result, name, value);
    if (++count % membersPerStep === 0) yield;
  }
  for (const name of namesOf(applied)) {
    const sent = applied[name];
    if (sent !== undefined && getMember(live, name) === undefined) setMember(result, name, sent);
    if (++count % membersPerStep === 0) yield;
  }
  return result;
}

/**
 * Merges associative lists in the configuration's order. Items that are only in the live list keep
 * their position relative to the shared items.
 */
function* mergedLists(
  list: ListType,
  live: readonly Json[],
  applied: readonly Json[],
): Steps<Json[]> {
  const sent = yield* groupInSteps(list, applied);
  const shared = new Map<string, Shared>();
  const others: Other[] = [];
  for (const [place, item] of live.entries()) {
    const element = elementOrNothing(list, item);
    const first = element === undefined ? undefined : shared.get(element);
    if (element === undefined || !sent.has(element)) others.push({ place, item });
    else if (first === undefined) shared.set(element, { places: [place], item });
    else {
      first.places.push(place);
      others.push({ place, item: undefined });
    }
    if (place % membersPerStep === membersPerStep - 1) yield;
  }
  const result = new MergedList(others);
  let count = 0;
  for (const [element, [item]] of sent) {
    const old = shared.get(element);
    if (item === undefined) continue;
    if (old === undefined) result.addNew(item);
    else
      result.addShared(
        old.places,
        old.places.length > 1 ? item : yield* merged(list.item, old.item, item),
      );
    if (++count % membersPerStep === 0) yield;
  }
  return result.finish();
}

/** An item that is in both lists. */
interface Shared {
  /**
   * Its indexes in the live list. If the key is duplicated, the applied item replaces all of them.
   */
  readonly places: number[];
  /** The first live item with this key. */
  readonly item: Json;
}

/** A live item that is not in the configuration. */
interface Other {
  readonly place: number;
  /** Undefined for a later duplicate of a shared key, which only marks a position. */
  readonly item: Json | undefined;
}

/** Builds the merged list from the applied items, interleaving the live-only items. */
class MergedList {
  readonly #items: Json[] = [];
  /** In live order, consumed from the front. */
  readonly #others: readonly Other[];
  #othersTaken = 0;
  #lastPlace = -1;
  /** New applied items, which are emitted before the next shared item. */
  #waiting: Json[] = [];

  constructor(others: readonly Other[]) {
    this.#others = others;
  }

  addNew(item: Json): void {
    this.#waiting.push(item);
  }

  addShared(places: readonly number[], item: Json): void {
    // Undefined if the configuration reorders this item before the previous shared one. All
    // remaining live-only items are then emitted first.
    const place = places.find((one) => one > this.#lastPlace);
    const end = place ?? Infinity;
    for (; this.#othersTaken < this.#others.length; this.#othersTaken++) {
      const other = this.#others[this.#othersTaken];
      if (other === undefined || other.place > end) break;
      if (other.item !== undefined) this.#items.push(other.item);
    }
    for (const one of this.#waiting) this.#items.push(one);
    this.#waiting = [];
    this.#items.push(item);
    this.#lastPlace = end;
  }

  finish(): Json[] {
    let settledCount = 0;
    for (const { item } of this.#others.slice(this.#othersTaken)) {
      // The next new item takes the position of a removed duplicate.
      const next = item === undefined ? this.#waiting[settledCount++] : item;
      if (next !== undefined) this.#items.push(next);
    }
    for (const item of this.#waiting.slice(settledCount)) this.#items.push(item);
    return this.#items;
  }
}
