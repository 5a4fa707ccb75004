// Compares two versions of a value in a single traversal, and returns the sets of added, modified
// and removed fields. The tests contain a table of all cases.
import { equalJson } from '../../apimachinery/json/json.js';
import type { Json } from '../../apimachinery/kube-object.js';
import {
  atOnce,
  membersPerStep,
  nowOrLater,
  stepsNowOrLater,
  type Steps,
} from '../../apimachinery/incremental.js';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, type FieldSet, type GrowingSet } from './field-set.js';
import { getMember } from './safe-properties.js';
import { allFields, elementOf, LongValues } from './owned-fields.js';
import { isField } from './path-element.js';
import { asList, asMap, firstShape, groupInSteps, namesOf } from './typed-value.js';

export interface Comparison {
  readonly added: FieldSet;
  /** The fields that exist in both versions and whose own value changed. */
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

export const compareValues = (type: Type, before: Json, after: Json): Comparison =>
  atOnce(compareInSteps(type, before, after));

/** Like `compareValues`, but yields while processing large values. */
export function* compareInSteps(type: Type, before: Json, after: Json): Steps<Comparison> {
  const root = new Place();
  yield* new Walk({ place: root, type, before, after }).run();
  return root.comparison;
}

/** Compares two values as if they were a field with the given path element. */
export function compareMember(element: string, type: Type, before: Json, after: Json): Comparison {
  const root = new Place();
  atOnce(new Walk({ place: new Place(root, element), type, before, after }).run());
  return root.comparison;
}

/**
 * A position in both versions. Its nodes in the result sets, and their ancestors, are created on
 * the first difference. Deferred work on a large map then reaches them in constant time at any
 * depth.
 */
class Place {
  readonly #above: Place | undefined;
  readonly #element: string;
  readonly #nodes: { -readonly [Kind in keyof Comparison]?: GrowingSet } = {};
  /** The number of enclosing lists. */
  readonly listsAbove: number;

  constructor(above?: Place, element = '') {
    this.#above = above;
    this.#element = element;
    this.listsAbove = above === undefined ? 0 : above.listsAbove + (isField(element) ? 0 : 1);
  }

  /** The result. Only valid on the root. */
  get comparison(): Comparison {
    const { added = emptySet, modified = emptySet, removed = emptySet } = this.#nodes;
    return { added, modified, removed };
  }

  put(kind: keyof Comparison, element: string, node: FieldSet = emptySet): void {
    this.#node(kind)[element] = node;
  }

  /** Marks this position as modified. Does nothing on the root, which has no path. */
  modify(): void {
    this.#above?.put('modified', this.#element);
  }

  #node(kind: keyof Comparison): GrowingSet {
    let node = this.#nodes[kind];
    if (node === undefined) {
      this.#nodes[kind] = node = {};
      this.#above?.put(kind, this.#element, node);
    }
    return node;
  }
}

/**
 * Lists up to this nesting depth get a deep equality check first, which is cheaper than matching
 * items by key and usually succeeds. Deeper lists skip it, because every level would scan the same
 * content again.
 */
const listsLookedAtFirst = 4;

interface Pair {
  readonly place: Place;
  readonly type: Type;
  readonly before: Json;
  readonly after: Json;
}

/**
 * An unordered, iterative traversal. It uses constant stack for deep values, and defers large maps
 * and lists to the end.
 */
class Walk {
  readonly #pairs: Pair[];
  readonly #long: Steps<void>[] = [];
  /** Deferred work for large values that were added or removed entirely. */
  readonly #wholes = new LongValues();
  /** The number of fields visited since the last yield. */
  #membersCount = 0;

  constructor(pair: Pair) {
    this.#pairs = [pair];
  }

  *run(): Steps<void> {
    for (;;) {
      const pair = this.#pairs.pop();
      const steps = pair === undefined ? this.#long.pop() : undefined;
      if (pair !== undefined) this.#compare(pair);
      else if (steps === undefined) break;
      else if (steps.next().done !== true) this.#long.push(steps);
      if (steps === undefined && this.#membersCount < membersPerStep) continue;
      this.#membersCount = 0;
      yield;
    }
    yield* this.#wholes.fill();
  }

  #compare({ place, type, before, after }: Pair): void {
    if (before === after) return;
    const { map, list } = type;
    const shape = firstShape(type, before);
    const isReshaped = shape !== firstShape(type, after);
    if (isReshaped) place.modify();
    // If a map changes to or from another kind of value, its entries count as removed or added.
    if (map?.isAtomic === false && (shape === 'map' || isReshaped))
      this.#map(place, map, before, after);
    else if (list !== undefined && list.kind !== 'atomic' && shape === 'list')
      this.#list(place, list, before, after);
    else if (!isReshaped && !equalJson(before, after)) place.modify();
  }

  #map(place: Place, map: MapType, before: Json, after: Json): void {
    const [old, current] = [asMap(before) ?? {}, asMap(after) ?? {}];
    const [oldNames, names] = [namesOf(old), namesOf(current)];
    if (oldNames.length === 0 && names.length === 0 && !equalJson(before, after)) place.modify();
    this.#membersCount += names.length;
    const compare = (name: string): void => {
      const [was, is] = [getMember(old, name), current[name]];
      if (was !== is) this.#member(place, map, name, was, is);
    };
    const lose = (name: string): void => {
      if (getMember(current, name) === undefined)
        this.#member(place, map, name, old[name], undefined);
    };
    nowOrLater(names, compare, this.#long);
    nowOrLater(oldNames, lose, this.#long);
  }

  #member(
    place: Place,
    map: MapType,
    name: string,
    before: Json | undefined,
    after: Json | undefined,
  ): void {
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const element = elementOf(field, name);
    const old = before === undefined ? field?.zero : before;
    const current = after === undefined ? field?.zero : after;
    if (old !== undefined && current !== undefined) this.#pair(place, element, type, old, current);
    else if (current !== undefined)
      place.put('added', element, allFields(type, current, this.#wholes));
    else if (old !== undefined) place.put('removed', element, allFields(type, old, this.#wholes));
  }

  #pair(above: Place, element: string, type: Type, before: Json, after: Json): void {
    if (typeof before === 'object' || typeof after === 'object')
      this.#pairs.push({ place: new Place(above, element), type, before, after });
    else if (!equalJson(before, after)) above.put('modified', element);
  }

  #list(place: Place, list: ListType, before: Json, after: Json): void {
    const [old, current] = [asList(before) ?? [], asList(after) ?? []];
    const count = old.length + current.length;
    const isShort = count <= membersPerStep && place.listsAbove < listsLookedAtFirst;
    if (isShort && equalJson(before, after)) return;
    if (count > 0) stepsNowOrLater(this.#items(place, list, old, current), count, this.#long);
    else if (!equalJson(before, after)) place.modify();
  }

  *#items(
    place: Place,
    list: ListType,
    before: readonly Json[],
    after: readonly Json[],
  ): Steps<void> {
    const old = yield* groupInSteps(list, before);
    const current = yield* groupInSteps(list, after);
    let count = 0;
    for (const element of new Set([...old.keys(), ...current.keys()])) {
      this.#item(place, list.item, element, old.get(element) ?? [], current.get(element) ?? []);
      if (++count % membersPerStep === 0) yield;
    }
  }

  /**
   * Compares the items with one key, normally one on each side. Items with a duplicate key are
   * treated as a single atomic field.
   */
  #item(place: Place, type: Type, element: string, before: Json[], after: Json[]): void {
    const [old, current] = [before[0], after[0]];
    if (before.length === 1 && after.length === 1 && old !== undefined && current !== undefined)
      this.#pair(place, element, type, old, current);
    else if (before.length > 1 && after.length > 1) {
      if (!equalJson(before, after)) place.put('modified', element);
    } else {
      if (current !== undefined) place.put('added', element, this.#fieldsOf(type, after));
      if (old !== undefined) place.put('removed', element, this.#fieldsOf(type, before));
    }
  }

  #fieldsOf(type: Type, items: readonly Json[]): FieldSet {
    const [item] = items;
    return items.length === 1 && item !== undefined
      ? allFields(type, item, this.#wholes)
      : emptySet;
  }
}
