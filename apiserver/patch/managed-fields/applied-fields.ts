// Computes the fields that a manager owns by applying a value: leaves, list items and map entries,
// but not the structs and lists that contain them.
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { nowOrLater, takeSteps, type Steps } from '../../apimachinery/incremental.js';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, startNode, type FieldSet } from './field-set.js';
import { elementOf } from './owned-fields.js';
import { asList, asMap, firstShape, groupItems, namesOf } from './typed-value.js';

const leaf: FieldSet = emptySet;

/** Returns the field set that a manager owns by applying `value`. */
export const appliedFields = (type: Type, value: Json): FieldSet =>
  claims(type, value, false) ?? emptySet;

/** Like `appliedFields`, but yields while processing large maps and lists. */
export function* appliedInSteps(type: Type, value: Json): Steps<FieldSet> {
  const later: Steps<void>[] = [];
  const fields = claims(type, value, false, later) ?? emptySet;
  yield* takeSteps(later);
  return fields;
}

/**
 * Returns the field set node for a value, or undefined if nothing at or below it is owned.
 * `ownsSelf` includes the value's own path. Once the node is known to be non-empty, the rest of a
 * large map or list is pushed onto `deferred`, if that is provided.
 */
function claims(
  type: Type,
  value: Json,
  isClaimed: boolean,
  later?: Steps<void>[],
): FieldSet | undefined {
  switch (firstShape(type, value)) {
    case 'scalar':
      return leaf;
    case 'list':
      if (type.list?.kind === 'atomic') return leaf;
      return (
        (type.list && listClaims(type.list, asList(value) ?? [], isClaimed, later)) ??
        (isClaimed ? leaf : undefined)
      );
    case 'map':
      if (type.map?.isAtomic === true) return leaf;
      return (
        (type.map && mapClaims(type.map, asMap(value), isClaimed, later)) ??
        (isClaimed ? leaf : undefined)
      );
  }
}

function listClaims(
  list: ListType,
  value: readonly Json[],
  isClaimed: boolean,
  later: Steps<void>[] | undefined,
): FieldSet | undefined {
  const groups = [...groupItems(list, value)];
  if (groups.length === 0) return undefined;
  const node = startNode(isClaimed);
  const add = ([element, items]: readonly [string, readonly Json[]]): void => {
    const [item] = items;
    const inner =
      items.length === 1 && item !== undefined ? claims(list.item, item, true, later) : leaf;
    node[element] = inner ?? leaf;
  };
  nowOrLater(groups, add, later);
  return node;
}

function mapClaims(
  map: MapType,
  value: JsonObject | undefined,
  isClaimed: boolean,
  later: Steps<void>[] | undefined,
): FieldSet | undefined {
  const names = namesOf(value);
  // An empty map is a leaf.
  if (value === undefined || names.length === 0) return value === undefined ? undefined : leaf;
  const node = startNode(isClaimed);
  const add = (name: string): boolean => {
    const member = value[name] ?? null;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const inner = member === null ? leaf : claims(type, member, field === undefined, later);
    if (inner !== undefined) node[elementOf(field, name)] = inner;
    return inner !== undefined;
  };
  const first = names.findIndex(add);
  if (first < 0) return undefined;
  nowOrLater(names.slice(first + 1), add, later);
  return node;
}
