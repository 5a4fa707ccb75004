// Computes the field set of a newly created object. The result equals a comparison with `{}`, but
// takes one traversal and is already in FieldsV1 order. This runs on every create.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { anything, type MapType, type Type } from '../../apimachinery/compiled-type.ts';
import { compareField, compareValues, type Comparison } from './compare-values.ts';
import { isEmpty, union, type FieldSet, type MutableFieldSet } from './field-set.ts';
import { allFields, allItems, fieldPathElement, sortedKeys } from './owned-fields.ts';

/** The path element of a field whose name does not matter. */
const placeholder = 'f:field';

export function newFields(type: Type, object: JsonObject): FieldSet {
  if (type.map === undefined || type.map.isAtomic)
    return addedOrModified(compareValues(type, {}, object));
  return structFields(type.map, object);
}

/** Returns the fields of a struct that always exists in Go, and so is not itself added. */
function structFields(map: MapType, value: JsonObject): FieldSet {
  const result: MutableFieldSet = {};
  for (const name of sortedKeys(value)) {
    const fieldValue = value[name];
    if (fieldValue === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.valueType ?? anything;
    const zero = field?.zero;
    const node =
      zero === undefined
        ? allFields(type, fieldValue)
        : fieldsChangedFromZero(type, zero, fieldValue);
    if (node !== undefined) result[fieldPathElement(field, name)] = node;
  }
  return result;
}

/** Returns the fields that differ from the Go zero value, or undefined if there are none. */
function fieldsChangedFromZero(type: Type, zero: Json, fieldValue: Json): FieldSet | undefined {
  const { map, list } = type;
  let fields: FieldSet;
  if (isJsonObject(zero) && isJsonObject(fieldValue) && map?.isAtomic === false)
    fields = structFields(map, fieldValue);
  else if (
    zero === null &&
    isNonEmptyList(fieldValue) &&
    list !== undefined &&
    list.kind !== 'atomic'
  )
    fields = allItems(list, fieldValue, {});
  else return addedOrModified(compareField(placeholder, type, zero, fieldValue))[placeholder];
  return isEmpty(fields) ? undefined : fields;
}

const isNonEmptyList = (value: Json): value is Json[] => Array.isArray(value) && value.length > 0;

const addedOrModified = ({ added, modified }: Comparison): FieldSet => union(modified, added);
