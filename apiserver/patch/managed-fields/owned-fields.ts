// Computes the fields of a value that is added or removed entirely. Unlike the applied field set,
// this includes the enclosing structs and lists as well as the leaves.
import { compareText } from '../../apimachinery/utf8-compare.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { membersPerStep, type Steps } from '../../apimachinery/incremental.js';
import {
  anything,
  type Field,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, startNode, type FieldSet, type GrowingSet } from './field-set.js';
import { fieldElement, sortElements, sortManyElements } from './path-element.js';
import { asList, asMap, elementOrNothing, firstShape } from './typed-value.js';

const leaf: FieldSet = emptySet;

/**
 * Defers the large lists and maps found during a traversal. Their nodes are added to the set empty,
 * so the set is incomplete until `fill` has run.
 */
export class LongValues {
  // Grows during `fill`, because deferred values can contain more large values.
  readonly #found: Steps<void>[] = [];

  /** Defers a list if it is large. Returns false otherwise. */
  takeList(list: ListType, value: readonly Json[], result: GrowingSet): boolean {
    if (value.length <= membersPerStep) return false;
    this.#found.push(this.#addItems(list, value, result));
    return true;
  }

  /** Defers a map if it is large, and returns its node. Returns undefined otherwise. */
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
 * Returns a non-root node with all of a value's fields, in FieldsV1 order. Large lists and maps go
 * to `deferred`, if that is provided.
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

/** Adds the nodes of a list's items, mutating `result`. */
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

/** Items with a duplicate key are owned together, as one leaf. */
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

/**
 * Up to this size, insertion sort beats sort(), which allocates. Most structs have about a dozen
 * fields.
 */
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

/** Returns the keys in byte order, which is the order of their path elements. */
export const namesInOrder = (value: JsonObject): string[] => inOrder(Object.keys(value));

const inOrder = (names: string[]): string[] =>
  names.length > fewNames ? names.sort(compareText) : insertionSort(names);
