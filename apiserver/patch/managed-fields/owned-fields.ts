// What appears or disappears with a whole value: not only its leaves, as applying it would claim (applied-fields.ts),
// but also its structs and lists.
import { compareText } from '../../apimachinery/utf8-compare.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { membersPerStep, type Steps } from '../../apimachinery/incremental.js';
import { anything, type Field, type ListType, type MapType, type Type } from '../../apimachinery/compiled-type.js';
import { emptySet, startNode, type FieldSet, type GrowingSet } from './field-set.js';
import { fieldElement, sortElements, sortManyElements } from './path-element.js';
import { asList, asMap, elementOrNothing, firstShape } from './typed-value.js';

const leaf: FieldSet = emptySet;

/**
 * The long lists and maps that a walk came by: their nodes are in its set already, without what is in them, which comes in
 * by and by. Only then is the set to be used.
 */
export class LongValues {
  // What is in them may be long, too, and joins the others.
  readonly #found: Steps<void>[] = [];

  /** False: it is a short one. */
  takeList(list: ListType, value: readonly Json[], result: GrowingSet): boolean {
    if (value.length <= membersPerStep) return false;
    this.#found.push(this.#addItems(list, value, result));
    return true;
  }

  /** The map's node; undefined: it is a short one. */
  takeMap(map: MapType, names: readonly string[], value: JsonObject): FieldSet | undefined {
    if (names.length <= membersPerStep) return undefined;
    const result = startNode(true);
    this.#found.push(this.#addMembers(map, names, value, result));
    return result;
  }

  *fill(): Steps<void> {
    for (const steps of this.#found) yield* steps;
  }

  *#addItems(list: ListType, value: readonly Json[], result: GrowingSet): Steps<void> {
    const nodes: Nodes = new Map();
    for (const [index, item] of value.entries()) {
      addItem(nodes, list, item, this);
      if (index % membersPerStep === 0) yield;
    }
    yield* addInOrder(nodes, result);
  }

  *#addMembers(
    map: MapType,
    names: readonly string[],
    value: JsonObject,
    result: GrowingSet,
  ): Steps<void> {
    const nodes: Nodes = new Map();
    for (const [index, name] of names.entries()) {
      const member = value[name];
      const field = map.fields.get(name);
      const type = field?.type ?? map.others ?? anything;
      if (member !== undefined) nodes.set(elementOf(field, name), allFields(type, member, this));
      if (index % membersPerStep === 0) yield;
    }
    yield* addInOrder(nodes, result);
  }
}

function* addInOrder(nodes: Nodes, result: GrowingSet): Steps<void> {
  const elements = yield* sortManyElements([...nodes.keys()]);
  for (const [index, element] of elements.entries()) {
    result[element] = nodes.get(element) ?? leaf;
    if (index % membersPerStep === 0) yield;
  }
}

/**
 * Node (not root) of everything in a value that is new or gone as a whole: all of it is in the set. Elements are in
 * the order of FieldsV1. Long lists and maps are left to `long`, if there is one.
 */
export function allFields(type: Type, value: Json, long?: LongValues): FieldSet {
  switch (firstShape(type, value)) {
    case 'scalar':
      return leaf;
    case 'list': {
      const list = asList(value);
      if (type.list === undefined || type.list.kind === 'atomic' || list === undefined) return leaf;
      return list.length === 0 ? leaf : allItems(type.list, list, { '.': leaf }, long);
    }
    case 'map': {
      const map = asMap(value);
      if (type.map === undefined || type.map.isAtomic || map === undefined) return leaf;
      return allMembers(type.map, map, long);
    }
  }
}

/** Adds the items' nodes to `result`, which is the caller's own. */
export function allItems(
  list: ListType,
  value: readonly Json[],
  result: GrowingSet,
  long?: LongValues,
): FieldSet {
  if (long?.takeList(list, value, result) === true) return result;
  const [first] = value;
  if (value.length === 1 && first !== undefined) {
    const element = elementOrNothing(list, first);
    if (element !== undefined) result[element] = allFields(list.item, first, long);
    return result;
  }
  const nodes: Nodes = new Map();
  for (const item of value) addItem(nodes, list, item, long);
  for (const element of sortElements([...nodes.keys()]))
    result[element] = nodes.get(element) ?? leaf;
  return result;
}

type Nodes = Map<string, FieldSet>;

/** Items that share a key are owned together, as one leaf. */
function addItem(nodes: Nodes, list: ListType, item: Json, long: LongValues | undefined): void {
  const element = elementOrNothing(list, item);
  if (element === undefined) return;
  nodes.set(element, nodes.has(element) ? leaf : allFields(list.item, item, long));
}

function allMembers(map: MapType, value: JsonObject, long: LongValues | undefined): FieldSet {
  const names = Object.keys(value);
  const later = long?.takeMap(map, names, value);
  if (later !== undefined) return later;
  let result: GrowingSet | undefined;
  for (const name of inOrder(names)) {
    const member = value[name];
    if (member === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    (result ??= startNode(true))[elementOf(field, name)] = allFields(type, member, long);
  }
  return result ?? leaf;
}

export const elementOf = (field: Field | undefined, name: string): string =>
  field?.element ?? fieldElement(name);

/** Up to here insertion beats sort(), which allocates: most structs have a dozen members. */
const fewNames = 24;

function insertionSort(names: string[]): string[] {
  for (let at = 1; at < names.length; at++) {
    const name = names[at] ?? '';
    let to = at;
    for (; to > 0; to--) {
      const before = names[to - 1] ?? '';
      if (compareText(before, name) <= 0) break;
      names[to] = before;
    }
    names[to] = name;
  }
  return names;
}

/** Byte order: that of the members' elements. */
export const namesInOrder = (value: JsonObject): string[] => inOrder(Object.keys(value));

const inOrder = (names: string[]): string[] =>
  names.length > fewNames ? names.sort(compareText) : insertionSort(names);
