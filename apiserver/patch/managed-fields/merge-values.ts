// mergeValues: a live value with a configuration applied to it. Nothing goes here: what the configuration does not
// name stays until prune-fields.ts has looked at it.
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { atOnce, membersPerStep, type Steps } from '../../apimachinery/incremental.js';
import type { ListType, MapType, Type } from '../../apimachinery/compiled-type.js';
import { getMember, setMember } from './safe-properties.js';
import { asMap, elementOrNothing, groupInSteps, memberType, namesOf } from './typed-value.js';

/** Undefined: there is none. The result may share with both, which stay as they are. */
export const mergeValues = (
  type: Type,
  live: Json | undefined,
  applied: Json | undefined,
): Json | undefined => {
  if (live === undefined) return applied;
  return applied === undefined ? live : atOnce(merged(type, live, applied));
};

/** The same for whole objects; long maps and lists take more than one step. */
export function* mergeInSteps(
  type: Type,
  live: JsonObject,
  applied: JsonObject,
): Steps<JsonObject> {
  return asMap(yield* merged(type, live, applied)) ?? {};
}

/** What is owned as a whole is the configuration's. Null and what is empty take nothing away from the rest. */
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

/** The configuration's order; what only the live list has keeps its place among those that both have. */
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

/** An item that both lists have. */
interface Shared {
  /** In the live list. Several share the key: the configuration's item replaces them all. */
  readonly places: number[];
  /** The first. */
  readonly item: Json;
}

/** What else is in the live list. */
interface Other {
  readonly place: number;
  /** Undefined: one more of those that share their key. */
  readonly item: Json | undefined;
}

/** Takes the configuration's items one by one and puts the live list's others among them. */
class MergedList {
  readonly #items: Json[] = [];
  /** In the live list's order, taken from the front. */
  readonly #others: readonly Other[];
  #othersTaken = 0;
  #lastPlace = -1;
  /** The configuration's own, which wait for the next item that both have. */
  #waiting: Json[] = [];

  constructor(others: readonly Other[]) {
    this.#others = others;
  }

  addNew(item: Json): void {
    this.#waiting.push(item);
  }

  addShared(places: readonly number[], item: Json): void {
    // Undefined: the configuration has turned it round with the one before. Then nothing stands between the two, and all
    // others come first.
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
      // A place that a repeated item leaves goes to the next new one.
      const next = item === undefined ? this.#waiting[settledCount++] : item;
      if (next !== undefined) this.#items.push(next);
    }
    for (const item of this.#waiting.slice(settledCount)) this.#items.push(item);
    return this.#items;
  }
}
