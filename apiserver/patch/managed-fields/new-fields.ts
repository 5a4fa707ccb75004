// Computes the field set of a newly created object. The result equals a comparison with `{}`, but
// takes one traversal and is already in FieldsV1 order. This runs on every create.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { anything, type MapType, type Type } from '../../apimachinery/compiled-type.js';
import { compareMember, compareValues, type Comparison } from './compare-values.js';
import { isEmpty, union, type FieldSet, type GrowingSet } from './field-set.js';
import { allFields, allItems, elementOf, LongValues, namesInOrder } from './owned-fields.js';
import { elementOrNothing } from './typed-value.js';

export function* newFields(type: Type, object: JsonObject): Steps<FieldSet> {
  if (type.map === undefined || type.map.isAtomic) return written(compareValues(type, {}, object));
  const long = new LongValues();
  const fields = membersOf(type.map, object, long);
  yield* long.fill();
  return fields;
}

/** Returns the fields of a struct that always exists in Go, and so is not itself added. */
function membersOf(map: MapType, value: JsonObject, long: LongValues): FieldSet {
  const result: GrowingSet = {};
  for (const name of namesInOrder(value)) {
    const member = value[name];
    if (member === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const zero = field?.zero;
    const node =
      zero === undefined ? allFields(type, member, long) : sinceZero(type, zero, member, long);
    if (node !== undefined) result[elementOf(field, name)] = node;
  }
  return result;
}

/** Returns the fields that differ from the Go zero value, or undefined if there are none. */
function sinceZero(type: Type, zero: Json, member: Json, long: LongValues): FieldSet | undefined {
  const { map, list } = type;
  let fields: FieldSet;
  if (isJsonObject(zero) && isJsonObject(member) && map?.isAtomic === false)
    fields = membersOf(map, member, long);
  else if (
    zero === null &&
    isNonEmptyList(member) &&
    list !== undefined &&
    list.kind !== 'atomic'
  ) {
    // Checks the items, because a large list's node is filled later and is still empty here.
    if (!member.some((item) => elementOrNothing(list, item) !== undefined)) return undefined;
    return allItems(list, member, {}, long);
  } else return written(compareMember('f:it', type, zero, member))['f:it'];
  return isEmpty(fields) ? undefined : fields;
}

const isNonEmptyList = (value: Json): value is Json[] => Array.isArray(value) && value.length > 0;

const written = ({ added, modified }: Comparison): FieldSet => union(modified, added);
