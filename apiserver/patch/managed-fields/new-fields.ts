// Computes the field set of a newly created object. The result equals a comparison with `{}`, but
// takes one traversal and is already in FieldsV1 order. This runs on every create.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import type { Incremental } from '../../apimachinery/incremental.js';
import { anything, type MapType, type Type } from '../../apimachinery/compiled-type.js';
import { compareField, compareValues, type Comparison } from './compare-values.js';
import { isEmpty, union, type FieldSet, type MutableFieldSet } from './field-set.js';
import {
  allFields,
  allItems,
  fieldPathElement,
  DeferredFields,
  sortedKeys,
} from './owned-fields.js';
import { tryItemElement } from './typed-value.js';

export function* newFields(type: Type, object: JsonObject): Incremental<FieldSet> {
  if (type.map === undefined || type.map.isAtomic)
    return addedOrModified(compareValues(type, {}, object));
  const deferred = new DeferredFields();
  const fields = structFields(type.map, object, deferred);
  yield* deferred.fill();
  return fields;
}

/** Returns the fields of a struct that always exists in Go, and so is not itself added. */
function structFields(map: MapType, value: JsonObject, deferred: DeferredFields): FieldSet {
  const result: MutableFieldSet = {};
  for (const name of sortedKeys(value)) {
    const fieldValue = value[name];
    if (fieldValue === undefined) continue;
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const zero = field?.zero;
    const node =
      zero === undefined
        ? allFields(type, fieldValue, deferred)
        : fieldsChangedFromZero(type, zero, fieldValue, deferred);
    if (node !== undefined) result[fieldPathElement(field, name)] = node;
  }
  return result;
}

/** Returns the fields that differ from the Go zero value, or undefined if there are none. */
function fieldsChangedFromZero(
  type: Type,
  zero: Json,
  fieldValue: Json,
  deferred: DeferredFields,
): FieldSet | undefined {
  const { map, list } = type;
  let fields: FieldSet;
  if (isJsonObject(zero) && isJsonObject(fieldValue) && map?.isAtomic === false)
    fields = structFields(map, fieldValue, deferred);
  else if (
    zero === null &&
    isNonEmptyList(fieldValue) &&
    list !== undefined &&
    list.kind !== 'atomic'
  ) {
    // Checks the items, because a large list's node is filled later and is still empty here.
    if (!fieldValue.some((item) => tryItemElement(list, item) !== undefined)) return undefined;
    return allItems(list, fieldValue, {}, deferred);
  } else return addedOrModified(compareField('f:it', type, zero, fieldValue))['f:it'];
  return isEmpty(fields) ? undefined : fields;
}

const isNonEmptyList = (value: Json): value is Json[] => Array.isArray(value) && value.length > 0;

const addedOrModified = ({ added, modified }: Comparison): FieldSet => union(modified, added);
