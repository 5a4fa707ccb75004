// Computes the fields that a manager owns by applying a value: leaves, list items and map entries,
// but not the structs and lists that contain them.
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.ts';
import { emptySet, createNode, type FieldSet, type MutableFieldSet } from './field-set.ts';
import { fieldPathElement } from './owned-fields.ts';
import { asList, asMap, resolveValueKind, groupItems, definedKeys } from './typed-value.ts';

const leaf: FieldSet = emptySet;

/** Returns the field set that a manager owns by applying `value`. */
export const appliedFields = (type: Type, value: Json): FieldSet =>
  ownedNode(type, value, false) ?? emptySet;

/**
 * Returns the field set node for a value, or undefined if nothing at or below it is owned.
 * `ownsSelf` includes the value's own path.
 */
function ownedNode(type: Type, value: Json, ownsSelf: boolean): FieldSet | undefined {
  switch (resolveValueKind(type, value)) {
    case 'scalar':
      return leaf;
    case 'list':
      if (type.list?.kind === 'atomic') return leaf;
      return (
        (type.list && ownedListNode(type.list, asList(value) ?? [], ownsSelf)) ??
        (ownsSelf ? leaf : undefined)
      );
    case 'map':
      if (type.map?.isAtomic === true) return leaf;
      return (
        (type.map && ownedMapNode(type.map, asMap(value), ownsSelf)) ??
        (ownsSelf ? leaf : undefined)
      );
  }
}

function ownedListNode(
  list: ListType,
  value: readonly Json[],
  ownsSelf: boolean,
): FieldSet | undefined {
  const groups = groupItems(list, value);
  if (groups.size === 0) return undefined;
  const node = createNode(ownsSelf);
  for (const [element, [item, duplicate]] of groups) {
    // Items with a duplicate key are owned together, as one leaf.
    const isUnique = duplicate === undefined;
    node[element] = (isUnique ? ownedNode(list.item, item, true) : undefined) ?? leaf;
  }
  return node;
}

function ownedMapNode(
  map: MapType,
  value: JsonObject | undefined,
  ownsSelf: boolean,
): FieldSet | undefined {
  if (value === undefined) return undefined;
  const names = definedKeys(value);
  // An empty map is a leaf.
  if (names.length === 0) return leaf;
  let node: MutableFieldSet | undefined;
  for (const name of names) {
    const fieldValue = value[name] ?? null;
    const field = map.fields.get(name);
    const type = field?.type ?? map.valueType ?? anything;
    const inner = fieldValue === null ? leaf : ownedNode(type, fieldValue, field === undefined);
    if (inner !== undefined) (node ??= createNode(ownsSelf))[fieldPathElement(field, name)] = inner;
  }
  return node;
}
