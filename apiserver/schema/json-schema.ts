// Converts a built-in type to JSON Schema with custom keywords: `needs` (required fields),
// `choices` (enum), bounds and `distinct` (unique items). `{ struct: name }` refers to another
// definition, so that each compiles separately. Decoding has checked the types, so fields without
// constraints are left out. As in Go, an empty string or list counts as missing, and a missing
// struct is validated as its zero value.
import type { SchemaNode } from '../apimachinery/schema-node.js';
import type { Type } from '../apimachinery/compiled-type.js';
import { refName, type SchemaName, type TypeRegistry } from './type-registry.js';
import { objectMetaName, typeOf } from './compile-type.js';
import {
  uniqueKeyField,
  isRequiredEnforced,
  isPointerEnum,
  isEnumChecked,
  isValidatedWhenMissing,
} from './required-overrides.js';

export interface JsonSchema {
  readonly struct?: SchemaName;
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema;
  readonly [keyword: string]: unknown;
}

/** The field names along a path in an object. */
export type PropertyPath = readonly string[];

export function jsonSchemaOf(name: SchemaName, types: TypeRegistry): JsonSchema {
  const fields = types.derived(fieldSchemas, name);
  const needs = fields.filter(({ missed }) => missed.length > 0);
  const constrained = fields.filter(({ schema }) => hasConstraints(schema, types, new Set()));
  return {
    ...(needs.length === 0
      ? {}
      : { needs: Object.fromEntries(needs.map(({ key, need }) => [key, need])) }),
    properties: Object.fromEntries(constrained.map(({ key, schema }) => [key, schema])),
  };
}

/** Whether the schema can reject a value. `seen` ends the recursion of self-referential types. */
function hasConstraints(schema: JsonSchema, types: TypeRegistry, seen: Set<SchemaName>): boolean {
  const { struct, items, additionalProperties, ...constraints } = schema;
  if (Object.keys(constraints).length > 0) return true;
  const element = items ?? additionalProperties;
  if (element !== undefined) return hasConstraints(element, types, seen);
  if (struct === undefined || seen.has(struct)) return false;
  seen.add(struct);
  return types
    .derived(fieldSchemas, struct)
    .some((field) => field.missed.length > 0 || hasConstraints(field.schema, types, seen));
}

/** `content` also rejects an empty string or list. */
export type Need = 'value' | 'content';

/** Returns the paths to report for a missing field: itself, or its zero value's required fields. */
export function missedPaths(
  name: SchemaName,
  fieldName: string,
  types: TypeRegistry,
): readonly PropertyPath[] {
  return (
    types.derived(fieldSchemas, name).find(({ key }) => key === fieldName)?.missed ?? [[fieldName]]
  );
}

interface FieldSchema {
  readonly key: string;
  readonly schema: JsonSchema;
  readonly need: Need;
  readonly missed: readonly PropertyPath[];
}

function fieldSchemas(name: SchemaName, types: TypeRegistry): readonly FieldSchema[] {
  const { goType, map } = typeOf(name, types);
  if (map?.isStruct !== true) return [];
  const node = types.get(name);
  const isTop = node['x-kubernetes-group-version-kind'] !== undefined;
  return Object.entries(node.properties ?? {}).map(([key, child]): FieldSchema => {
    const type = map.fields.get(key)?.type;
    const free = { key, need: 'value', missed: [] } as const;
    if (type === undefined) return { ...free, schema: {} };
    // kube-apiserver trusts status writers. List metadata is never written; ObjectMeta has own
    // rules.
    if (isTop && refName(child) === objectMetaName)
      return { ...free, schema: { struct: objectMetaName } };
    if (isTop && (key === 'status' || key === 'metadata') && type.map !== undefined)
      return { ...free, schema: {} };
    const structName = goType.slice(goType.lastIndexOf('.') + 1);
    return fieldSchema(key, child, type, { name, structName, types });
  });
}

interface Owner {
  readonly name: SchemaName;
  readonly structName: string;
  readonly types: TypeRegistry;
}

function fieldSchema(
  key: string,
  node: SchemaNode,
  type: Type,
  { name, structName, types }: Owner,
): FieldSchema {
  const isRequired =
    types.get(name).required?.includes(key) === true && isRequiredEnforced(structName, key);
  const need = isRequired ? needOf(type, node) : undefined;
  const distinct = uniqueKeyField(structName, key);
  const schema = {
    ...valueSchema(node, type, isEnumChecked(structName, key), !isPointerEnum(structName, key)),
    ...(distinct === undefined ? {} : { distinct }),
  };
  const isSeen =
    type.map?.isStruct === true && (isRequired || isValidatedWhenMissing(structName, key));
  const target = isSeen ? refName(node) : undefined;
  const inside = target === undefined ? [] : requiredPathsOfZero(target, types);
  const missed = inside.length > 0 ? inside.map((path) => [key, ...path]) : [[key]];
  const isMissed = need !== undefined || inside.length > 0;
  return { key, schema, need: need ?? 'value', missed: isMissed ? missed : [] };
}

/**
 * Returns the required paths of a struct's zero value. It ends because no struct requires itself.
 */
const requiredPathsOfZero = (name: SchemaName, types: TypeRegistry): PropertyPath[] =>
  types.derived(fieldSchemas, name).flatMap(({ missed }) => missed);

/**
 * Go cannot tell an unset number or bool from zero, so only explicitly marked integers are
 * required.
 */
function needOf({ leaf, map, list }: Type, node: SchemaNode): Need | undefined {
  if (leaf === 'string' || leaf === 'bytes') return 'content';
  if (leaf !== undefined) {
    const isMarked = node['x-markers']?.includes('required') === true;
    return isMarked && (leaf === 'int32' || leaf === 'int64') ? 'value' : undefined;
  }
  if (list !== undefined) return 'content';
  return map?.isStruct === true ? 'value' : undefined;
}

function valueSchema(
  node: SchemaNode,
  type: Type,
  checksEnum: boolean,
  orEmpty = true,
): JsonSchema {
  const { leaf, map, list } = type;
  if (leaf !== undefined)
    return { ...choicesOf(node, checksEnum, orEmpty), ...markerConstraints(node) };
  if (list !== undefined) {
    const { items = {} } = node;
    const choices = choicesOf(items, checksEnum, false);
    const item = { ...valueSchema(items, list.item, false), ...choices };
    return { items: item, ...markerConstraints(node) };
  }
  const struct = refName(node);
  if (struct !== undefined) return { struct };
  if (map?.isStruct !== false || map.others === undefined) return {};
  const values = typeof node.additionalProperties === 'object' ? node.additionalProperties : {};
  return { additionalProperties: valueSchema(values, map.others, false) };
}

export interface Choices {
  readonly supported: readonly string[];
  /** Whether an empty string counts as unset. It never does as a list item. */
  readonly orEmpty: boolean;
}

function choicesOf(node: SchemaNode, checksEnum: boolean, orEmpty: boolean): JsonSchema {
  const supported = checksEnum
    ? node.enum?.filter((value) => typeof value === 'string')
    : undefined;
  return supported === undefined ? {} : { choices: { supported, orEmpty } satisfies Choices };
}

/**
 * Maps declarative validation markers to keywords. Format markers are left to each kind's
 * validation, and `kubebuilder:` markers are only documentation.
 */
const markerKeywords: Readonly<Record<string, string>> = {
  'k8s:minimum': 'atLeast',
  'k8s:maximum': 'atMost',
  'k8s:maxItems': 'atMostItems',
};

function markerConstraints(node: SchemaNode): JsonSchema {
  const schema: Record<string, unknown> = {};
  for (const marker of node['x-markers'] ?? []) {
    const [name = '', value] = marker.split('=');
    const keyword = markerKeywords[name];
    if (keyword !== undefined) schema[keyword] = Number(value);
  }
  return schema;
}
