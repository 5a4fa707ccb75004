// Go serializes some fields even when they are unset: structs held by value, and fields without
// `omitempty`. Generated clients rely on them. `x-zero-values` in the type data lists these fields.
import { cloneJson } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { MapType, Type } from '../apimachinery/compiled-type.ts';
import type { TypeRegistry } from './type-registry.ts';

/** Returns what Go writes for an empty value of a struct type, nested structs included. */
export function zeroStruct(node: SchemaNode, types: TypeRegistry): JsonObject {
  const struct: JsonObject = {};
  for (const [name, zero] of Object.entries(node['x-zero-values'] ?? {})) {
    const property = node.properties?.[name] ?? {};
    struct[name] = isJsonObject(zero) ? zeroStruct(types.resolve(property), types) : zero;
  }
  return struct;
}

/** Adds the zero values that one struct lacks, in place. Returns whether it changed the struct. */
export function fillStructZeros(struct: JsonObject, { zeros, fields }: MapType): boolean {
  let isChanged = false;
  for (const { name, value: zero } of zeros) {
    const value = struct[name];
    // kube-apiserver reads an empty list back from its protobuf storage as null, except in a
    // RawExtension, which is stored as JSON.
    const becomesNull =
      zero === null && isEmptyList(value) && fields.get(name)?.type.leaf !== 'raw';
    if (value !== undefined && !becomesNull) continue;
    struct[name] = cloneJson(zero);
    isChanged = true;
  }
  return isChanged;
}

const isEmptyList = (value: Json | undefined): boolean =>
  Array.isArray(value) && value.length === 0;

/**
 * Adds the zero values at every depth, in place, and returns whether it changed `value`. This is
 * for values that do not come from a request body: `prune` does the same while it reads one.
 */
export function fillZeros(value: Json | undefined, { leaf, map, list }: Type): boolean {
  if (leaf !== undefined || typeof value !== 'object' || value === null) return false;
  let isChanged = false;
  if (Array.isArray(value)) {
    if (list === undefined || list.item.leaf !== undefined) return false;
    for (const item of value) isChanged = fillZeros(item, list.item) || isChanged;
    return isChanged;
  }
  if (map === undefined || (!map.isStruct && map.valueType?.leaf !== undefined)) return false;
  for (const name in value) {
    const child = value[name];
    // Metadata is skipped: validation requires each of its fields that has a zero value, so a valid
    // object lacks none.
    if (typeof child !== 'object' || (map.isStruct && name === 'metadata')) continue;
    const type = map.isStruct ? map.fields.get(name)?.type : map.valueType;
    if (type !== undefined) isChanged = fillZeros(child, type) || isChanged;
  }
  return fillStructZeros(value, map) || isChanged;
}
