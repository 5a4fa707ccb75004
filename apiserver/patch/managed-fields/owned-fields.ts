// Computes the fields of a value that is added or removed entirely. Unlike the applied field set,
// this includes the enclosing structs and lists as well as the leaves.
import { compareUtf8 } from '../../apimachinery/utf8-compare.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { entriesPerStep, type Incremental } from '../../apimachinery/incremental.js';
import {
  anything,
  type Field,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, createNode, type FieldSet, type MutableFieldSet } from './field-set.js';
import { fieldElement, sortElements, sortElementsIncrementally } from './path-element.js';
import { asList, asMap, tryItemElement, resolveValueKind } from './typed-value.js';

const leaf: FieldSet = emptySet;

/**
 * Defers the large lists and maps found during a traversal. Their nodes are added to the set empty,
 * so the set is incomplete until `fill` has run.
 */
export class DeferredFields {
  // Grows during `fill`, because deferred values can contain more large values.
  readonly #pending: Incremental<void>[] = [];

  /** Defers a list if it is large. Returns false otherwise. */
  deferList(list: ListType, value: readonly Json[], result: MutableFieldSet): boolean {
    if (value.length <= entriesPerStep) return false;
    this.#pending.push(this.#addItems(list, value, result));
    return true;
  }

  /** Defers a map if it is large, and returns its node. Returns undefined otherwise. */
  deferMap(map: MapType, names: readonly string[], value: JsonObject): FieldSet | undefined {
    if (names.length <= entriesPerStep) return undefined;
    const result = createNode(true);
    this.#pending.push(this.#addEntries(map, names, value, result));
    return result;
  }

  *fill(): Incremental<void> {
    for (const steps of this.#pending) yield* steps;
  }

  *#addItems(list: ListType, value: readonly Json[], result: MutableFieldSet): Incremental<void> {
    const nodes: Nodes = new Map();
    for (const [index, item] of value.entries()) {
      addItem(nodes, list, item, this);
      if (index % entriesPerStep === 0) yield;
    }
    yield* addInOrder(nodes, result);
  }

  *#addEntries(
    map: MapType,
    names: readonly string[],
    value: JsonObject,
    result: MutableFieldSet,
  ): Incremental<void> {
    const nodes: Nodes = new Map();
    for (const [index, name] of names.entries()) {
      const fieldValue = value[name];
      const field = map.fields.get(name);
      const type = field?.type ?? map.others ?? anything;
      if (fieldValue !== undefined)
        nodes.set(fieldPathElement(field, name), allFields(type, fieldValue, this));
      if (index % entriesPerStep === 0) yield;
    }
    yield* addInOrder(nodes, result);
  }
}

function* addInOrder(nodes: Nodes, result: MutableFieldSet): Incremental<void> {
  const elements = yield* sortElementsIncrementally([...nodes.keys()]);
  for (const [index, element] of elements.entries()) {
    result[element] = nodes.get(element) ?? leaf;
    if (index % entriesPerStep === 0) yield;
  }
}

/**
 * Returns a non-root node with all of a value's fields, in FieldsV1 order. Large lists and maps go
 * to `deferred`, if that is provided.
 */
export function allFields(type: Type, value: Json, deferred?: DeferredFields): FieldSet {
  switch (resolveValueKind(type, value)) {
    case 'scalar':
      return leaf;
    case 'list': {
      const list = asList(value);
      if (type.list === undefined || type.list.kind === 'atomic' || list === undefined) return leaf;
      return list.length === 0 ? leaf : allItems(type.list, list, { '.': leaf }, deferred);
    }
    case 'map': {
      const map = asMap(value);
      if (type.map === undefined || type.map.isAtomic || map === undefined) return leaf;
      return allMapFields(type.map, map, deferred);
    }
  }
}

/** Adds the nodes of a list's items, mutating `result`. */
export function allItems(
  list: ListType,
  value: readonly Json[],
  result: MutableFieldSet,
  deferred?: DeferredFields,
): FieldSet {
  if (deferred?.deferList(list, value, result) === true) return result;
  const [first] = value;
  if (value.length === 1 && first !== undefined) {
    const element = tryItemElement(list, first);
    if (element !== undefined) result[element] = allFields(list.item, first, deferred);
    return result;
  }
  const nodes: Nodes = new Map();
  for (const item of value) addItem(nodes, list, item, deferred);
  for (const element of sortElements([...nodes.keys()]))
    result[element] = nodes.get(element) ?? leaf;
  return result;
}

type Nodes = Map<string, FieldSet>;

/** Items with a duplicate key are owned together, as one leaf. */
function addItem(
  nodes: Nodes,
  list: ListType,
  item: Json,
  deferred: DeferredFields | undefined,
): void {
  const element = tryItemElement(list, item);
  if (element === undefined) return;
  nodes.set(element, nodes.has(element) ? leaf : allFields(list.item, item, deferred));
}

function allMapFields(
  map: MapType,
  value: JsonObject,
  deferred: DeferredFields | undefined,
): FieldSet {
  const names = Object.keys(value);
  const deferredNode = deferred?.deferMap(map, names, value);
  if (deferredNode !== undefined) return deferredNode;
  let result: MutableFieldSet | undefined;
  for (const name of sortNames(names)) {
    const fieldValue = value[name];
    if (fieldValue === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    (result ??= createNode(true))[fieldPathElement(field, name)] = allFields(
      type,
      fieldValue,
      deferred,
    );
  }
  return result ?? leaf;
}

export const fieldPathElement = (field: Field | undefined, name: string): string =>
  field?.element ?? fieldElement(name);

/**
 * Up to this size, insertion sort beats sort(), which allocates. Most structs have about a dozen
 * fields.
 */
const maxInsertionSortSize = 24;

function insertionSort(names: string[]): string[] {
  for (let at = 1; at < names.length; at++) {
    const name = names[at] ?? '';
    let to = at;
    for (; to > 0; to--) {
      const before = names[to - 1] ?? '';
      if (compareUtf8(before, name) <= 0) break;
      names[to] = before;
    }
    names[to] = name;
  }
  return names;
}

/** Returns the keys in byte order, which is the order of their path elements. */
export const sortedKeys = (value: JsonObject): string[] => sortNames(Object.keys(value));

const sortNames = (names: string[]): string[] =>
  names.length > maxInsertionSortSize ? names.sort(compareUtf8) : insertionSort(names);
