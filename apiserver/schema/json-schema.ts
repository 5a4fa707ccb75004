// Converts a built-in type to JSON Schema with custom keywords: `needs` (required fields),
// `choices` (enum), bounds and `distinct` (unique items). `{ struct: name }` refers to another
// definition, so that each compiles separately. Decoding has checked the types, so fields without
// constraints are left out. As in Go, an empty string or list counts as missing, and a missing
// struct is validated as its zero value.
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { Type } from '../apimachinery/compiled-type.ts';
import { refName, type SchemaName, type TypeRegistry } from './type-registry.ts';
import { objectMetaName, typeOf } from './compile-type.ts';
import {
  uniqueKeyField,
  isRequiredEnforced,
  isEnumChecked,
  isValidatedWhenMissing,
  isValidatedByKind,
} from './required-overrides.ts';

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
  const requiredFields = fields.filter(({ pathsIfMissing }) => pathsIfMissing.length > 0);
  const constrained = fields.filter(({ schema }) => hasConstraints(schema, types, new Set()));
  return {
    ...(requiredFields.length === 0
      ? {}
      : { needs: Object.fromEntries(requiredFields.map(({ key, need }) => [key, need])) }),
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
    .some((field) => field.pathsIfMissing.length > 0 || hasConstraints(field.schema, types, seen));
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
    types.derived(fieldSchemas, name).find(({ key }) => key === fieldName)?.pathsIfMissing ?? [
      [fieldName],
    ]
  );
}

interface FieldSchema {
  readonly key: string;
  readonly schema: JsonSchema;
  readonly need: Need;
  /** The paths to report as required if the field is missing. Empty for an optional field. */
  readonly pathsIfMissing: readonly PropertyPath[];
}

function fieldSchemas(name: SchemaName, types: TypeRegistry): readonly FieldSchema[] {
  const { goType, map } = typeOf(name, types);
  const structName = goType.slice(goType.lastIndexOf('.') + 1);
  if (map?.isStruct !== true || isValidatedByKind(structName)) return [];
  const node = types.get(name);
  const isKind = node['x-kubernetes-group-version-kind'] !== undefined;
  return Object.entries(node.properties ?? {}).map(([key, child]): FieldSchema => {
    const type = map.fields.get(key)?.type;
    const optionalField = { key, need: 'value', pathsIfMissing: [] } as const;
    if (type === undefined) return { ...optionalField, schema: {} };
    // ObjectMeta has its own schema. Status is not checked, because kube-apiserver trusts its
    // writers, and list metadata is never written.
    if (isKind && refName(child) === objectMetaName)
      return { ...optionalField, schema: { struct: objectMetaName } };
    if (isKind && (key === 'status' || key === 'metadata') && type.map !== undefined)
      return { ...optionalField, schema: {} };
    return fieldSchema(key, child, type, { name, structName, types });
  });
}

interface OwningStruct {
  readonly name: SchemaName;
  readonly structName: string;
  readonly types: TypeRegistry;
}

function fieldSchema(
  key: string,
  node: SchemaNode,
  type: Type,
  { name, structName, types }: OwningStruct,
): FieldSchema {
  const isRequired =
    types.get(name).required?.includes(key) === true && isRequiredEnforced(structName, key);
  const isPointer = isPointerField(types.get(name), key);
  const need = isRequired ? needOf(type, node, isPointer) : undefined;
  const distinct = uniqueKeyField(structName, key);
  const schema = {
    ...valueSchema(node, type, isEnumChecked(structName, key), !isPointer),
    ...(distinct === undefined ? {} : { distinct }),
  };
  const validatesZeroValue =
    type.map?.isStruct === true && !isPointer && (isRequired || isValidatedWhenMissing(key));
  const target = validatesZeroValue ? refName(node) : undefined;
  const nestedPaths = target === undefined ? [] : requiredPathsOfZero(target, types);
  const missed = nestedPaths.length > 0 ? nestedPaths.map((path) => [key, ...path]) : [[key]];
  const isReportedIfMissing = need !== undefined || nestedPaths.length > 0;
  return { key, schema, need: need ?? 'value', pathsIfMissing: isReportedIfMissing ? missed : [] };
}

/** For a Go pointer, `''` and `{}` differ from an absent field. Any other field has a zero value. */
const isPointerField = (struct: SchemaNode, key: string): boolean =>
  (struct['x-zero-values']?.[key] ?? null) === null &&
  struct['x-omitted-zeros']?.includes(key) !== true;

/**
 * Returns the required paths of a struct's zero value. It ends because no struct requires itself.
 */
const requiredPathsOfZero = (name: SchemaName, types: TypeRegistry): PropertyPath[] =>
  types.derived(fieldSchemas, name).flatMap(({ pathsIfMissing }) => pathsIfMissing);

/**
 * Go cannot tell an unset number or bool from zero, so only explicitly marked integers are
 * required.
 */
function needOf({ leaf, map, list }: Type, node: SchemaNode, isPointer: boolean): Need | undefined {
  if (leaf === 'string') return isPointer ? 'value' : 'content';
  if (leaf === 'bytes') return 'content';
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
    return { ...enumConstraint(node, checksEnum, orEmpty), ...markerConstraints(node) };
  if (list !== undefined) {
    const { items = {} } = node;
    const choices = enumConstraint(items, checksEnum, false);
    const item = { ...valueSchema(items, list.item, false), ...choices };
    return { items: item, ...markerConstraints(node) };
  }
  const struct = refName(node);
  if (struct !== undefined) return { struct };
  if (map?.isStruct !== false || map.valueType === undefined) return {};
  const values = typeof node.additionalProperties === 'object' ? node.additionalProperties : {};
  return { additionalProperties: valueSchema(values, map.valueType, false) };
}

export interface Choices {
  readonly supported: readonly string[];
  /** Whether an empty string counts as unset. It never does as a list item. */
  readonly orEmpty: boolean;
}

function enumConstraint(node: SchemaNode, checksEnum: boolean, orEmpty: boolean): JsonSchema {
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
