// Computes the fields of a value that is added or removed entirely. Unlike the applied field set,
// this includes the enclosing structs and lists as well as the leaves.
import { compareUtf8 } from '../../apimachinery/utf8-compare.ts';
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import {
  anything,
  type Field,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.ts';
import { emptySet, createNode, type FieldSet, type MutableFieldSet } from './field-set.ts';
import { fieldElement, sortElements } from './path-element.ts';
import { asList, asMap, tryItemElement, resolveValueKind } from './typed-value.ts';

const leaf: FieldSet = emptySet;

/** Returns a non-root node with all of a value's fields, in FieldsV1 order. */
export function allFields(type: Type, value: Json): FieldSet {
  switch (resolveValueKind(type, value)) {
    case 'scalar':
      return leaf;
    case 'list': {
      const list = asList(value);
      if (type.list === undefined || type.list.kind === 'atomic' || list === undefined) return leaf;
      return list.length === 0 ? leaf : allItems(type.list, list, { '.': leaf });
    }
    case 'map': {
      const map = asMap(value);
      if (type.map === undefined || type.map.isAtomic || map === undefined) return leaf;
      return allMapFields(type.map, map);
    }
  }
}

/** Adds the nodes of a list's items, mutating `result`. */
export function allItems(
  list: ListType,
  value: readonly Json[],
  result: MutableFieldSet,
): FieldSet {
  const [first] = value;
  if (value.length === 1 && first !== undefined) {
    const element = tryItemElement(list, first);
    if (element !== undefined) result[element] = allFields(list.item, first);
    return result;
  }
  const nodes = new Map<string, FieldSet>();
  for (const item of value) {
    const element = tryItemElement(list, item);
    // Items with a duplicate key are owned together, as one leaf.
    if (element !== undefined)
      nodes.set(element, nodes.has(element) ? leaf : allFields(list.item, item));
  }
  for (const element of sortElements([...nodes.keys()]))
    result[element] = nodes.get(element) ?? leaf;
  return result;
}

function allMapFields(map: MapType, value: JsonObject): FieldSet {
  let result: MutableFieldSet | undefined;
  for (const name of sortedKeys(value)) {
    const fieldValue = value[name];
    if (fieldValue === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.valueType ?? anything;
    (result ??= createNode(true))[fieldPathElement(field, name)] = allFields(type, fieldValue);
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
  for (let index = 1; index < names.length; index++) {
    const name = names[index] ?? '';
    let to = index;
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
export function sortedKeys(value: JsonObject): string[] {
  const names = Object.keys(value);
  return names.length > maxInsertionSortSize ? names.sort(compareUtf8) : insertionSort(names);
}
