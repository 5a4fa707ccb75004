// Computes the fields that a manager owns by applying a value: leaves, list items and map entries,
// but not the structs and lists that contain them.
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { runOrDefer, runDeferred, type Incremental } from '../../apimachinery/incremental.js';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, createNode, type FieldSet } from './field-set.js';
import { fieldPathElement } from './owned-fields.js';
import { asList, asMap, resolveValueKind, groupItems, definedKeys } from './typed-value.js';

const leaf: FieldSet = emptySet;

/** Returns the field set that a manager owns by applying `value`. */
export const appliedFields = (type: Type, value: Json): FieldSet =>
  ownedNode(type, value, false) ?? emptySet;

/** Like `appliedFields`, but yields while processing large maps and lists. */
export function* appliedFieldsIncrementally(type: Type, value: Json): Incremental<FieldSet> {
  const deferred: Incremental<void>[] = [];
  const fields = ownedNode(type, value, false, deferred) ?? emptySet;
  yield* runDeferred(deferred);
  return fields;
}

/**
 * Returns the field set node for a value, or undefined if nothing at or below it is owned.
 * `ownsSelf` includes the value's own path. Once the node is known to be non-empty, the rest of a
 * large map or list is pushed onto `deferred`, if that is provided.
 */
function ownedNode(
  type: Type,
  value: Json,
  ownsSelf: boolean,
  deferred?: Incremental<void>[],
): FieldSet | undefined {
  switch (resolveValueKind(type, value)) {
    case 'scalar':
      return leaf;
    case 'list':
      if (type.list?.kind === 'atomic') return leaf;
      return (
        (type.list && ownedListNode(type.list, asList(value) ?? [], ownsSelf, deferred)) ??
        (ownsSelf ? leaf : undefined)
      );
    case 'map':
      if (type.map?.isAtomic === true) return leaf;
      return (
        (type.map && ownedMapNode(type.map, asMap(value), ownsSelf, deferred)) ??
        (ownsSelf ? leaf : undefined)
      );
  }
}

function ownedListNode(
  list: ListType,
  value: readonly Json[],
  ownsSelf: boolean,
  deferred: Incremental<void>[] | undefined,
): FieldSet | undefined {
  const groups = [...groupItems(list, value)];
  if (groups.length === 0) return undefined;
  const node = createNode(ownsSelf);
  const add = ([element, items]: readonly [string, readonly Json[]]): void => {
    const [item] = items;
    const inner =
      items.length === 1 && item !== undefined ? ownedNode(list.item, item, true, deferred) : leaf;
    node[element] = inner ?? leaf;
  };
  runOrDefer(groups, add, deferred);
  return node;
}

function ownedMapNode(
  map: MapType,
  value: JsonObject | undefined,
  ownsSelf: boolean,
  deferred: Incremental<void>[] | undefined,
): FieldSet | undefined {
  const names = definedKeys(value);
  // An empty map is a leaf.
  if (value === undefined || names.length === 0) return value === undefined ? undefined : leaf;
  const node = createNode(ownsSelf);
  const add = (name: string): boolean => {
    const fieldValue = value[name] ?? null;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const inner =
      fieldValue === null ? leaf : ownedNode(type, fieldValue, field === undefined, deferred);
    if (inner !== undefined) node[fieldPathElement(field, name)] = inner;
    return inner !== undefined;
  };
  const first = names.findIndex(add);
  if (first < 0) return undefined;
  runOrDefer(names.slice(first + 1), add, deferred);
  return node;
}
