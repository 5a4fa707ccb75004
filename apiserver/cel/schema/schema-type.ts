// Derives CEL types from an OpenAPI schema. Each type carries its maximum size for cost estimation.
// If the schema sets no limit, the maximum follows from the request size limit and the smallest
// JSON encoding of an element.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { types, type ObjectType, type SimpleType, type Type } from '../checker/types.ts';
import { escapeIdentifier, isReservedWord } from './identifier-escaping.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

export interface SchemaField {
  /** The unescaped property name in the object. */
  readonly name: string;
  readonly type: Type;
}

export interface SchemaObject extends ObjectType {
  /** Keyed by escaped CEL name. */
  readonly fields: ReadonlyMap<string, SchemaField>;
}

export type SchemaList = Extract<Type, { readonly kind: 'list' }> & {
  /** The map keys of an unordered list. Empty for a set, and absent for an atomic list. */
  readonly keys?: readonly string[];
};

interface SizedType {
  readonly type: Type;
  /** The size of the smallest valid value, encoded as JSON. */
  readonly minBytes: number;
}

/** The longest string that fits in a 3 MiB request, excluding its quotes. */
const maxStringBytes = 3 * 1024 * 1024 - 2;

/**
 * Returns the CEL type of a schema, or undefined if expressions cannot access its values.
 * `isResource` is true for the root of a resource.
 */
export function schemaToCelType(
  node: SchemaNode,
  isResource = false,
  name = 'object',
): SizedType | undefined {
  const schema = isResource ? asResource(node) : node;
  const type = typeOf(schema, name);
  return type && { type, minBytes: minJsonBytes(schema) ?? 0 };
}

export const isSchemaObject = (type: Type): type is SchemaObject =>
  type.kind === 'object' && 'fields' in type;

/** Looks up a field. Reserved words are valid after a dot, so `self.if` means `self.__if__`. */
export const findSchemaField = (
  fields: SchemaObject['fields'],
  name: string,
): SchemaField | undefined =>
  fields.get(name) ?? (isReservedWord(name) ? fields.get(`__${name}__`) : undefined);

interface Leaf {
  readonly type: SimpleType;
  readonly minBytes: number;
  readonly maxSize?: number;
}

/** `minBytes` is the length of the shortest JSON value: `true`, `0` or `""`. */
const leaves: Readonly<Record<string, Leaf>> = {
  boolean: { type: types.bool, minBytes: 4 },
  integer: { type: types.int, minBytes: 1 },
  number: { type: types.double, minBytes: 1 },
  string: { type: types.string, minBytes: 2 },
};

const formats: Readonly<Record<string, Leaf>> = {
  byte: { type: types.bytes, minBytes: 2 },
  duration: { type: types.duration, minBytes: 3, maxSize: 32 },
  date: { type: types.timestamp, minBytes: 12, maxSize: 12 },
  'date-time': { type: types.timestamp, minBytes: 21, maxSize: 32 },
};

const intOrString: Leaf = { type: types.dyn, minBytes: 1 };

/** Returns undefined for arrays, objects and untyped schemas. */
function leafOf(node: SchemaNode): Leaf | undefined {
  const { type = '', format = '' } = node;
  if (node['x-kubernetes-int-or-string'] === true) return intOrString;
  if (type === 'string' && Object.hasOwn(formats, format)) return formats[format];
  return Object.hasOwn(leaves, type) ? leaves[type] : undefined;
}

/** Returns the value of a limit keyword, or undefined if it is not set. */
function limitOf(node: SchemaNode, keyword: string): number | undefined {
  const limit = node[keyword];
  return typeof limit === 'number' || typeof limit === 'bigint'
    ? Math.max(0, Number(limit))
    : undefined;
}

/** A character takes up to four bytes in UTF-8. */
const maxBytesPerChar = 4;

function maxStringSize(node: SchemaNode): number {
  const maxLength = limitOf(node, 'maxLength');
  if (node.format === 'byte') return maxLength ?? maxStringBytes;
  if (maxLength !== undefined) return maxLength * maxBytesPerChar;
  const isString = leafOf(node)?.type === types.string;
  const enumValues = isString ? (node.enum ?? []).filter((value) => typeof value === 'string') : [];
  if (enumValues.length === 0) return maxStringBytes;
  return enumValues.reduce((longest, value) => Math.max(longest, Buffer.byteLength(value)), 0);
}

const mapValueSchema = ({ additionalProperties }: SchemaNode): SchemaNode | undefined =>
  typeof additionalProperties === 'object' ? additionalProperties : undefined;

const stringSchema: SchemaNode = { type: 'string' };

/** As in kube-apiserver, the limits of these four strings count only if the schema declares them all. */
export function declaresResourceFields({ properties = {} }: SchemaNode): boolean {
  const { apiVersion, kind, metadata } = properties;
  const { name, generateName } = metadata?.properties ?? {};
  return [apiVersion, kind, name, generateName].every((it) => it?.type === 'string');
}

function resourceProperties(node: SchemaNode): Record<string, SchemaNode> {
  const { apiVersion, kind, metadata } = node.properties ?? {};
  const { name, generateName } = metadata?.properties ?? {};
  const isDeclared = declaresResourceFields(node);
  const pick = (declared = stringSchema): SchemaNode => (isDeclared ? declared : stringSchema);
  return {
    apiVersion: pick(apiVersion),
    kind: pick(kind),
    metadata: {
      type: 'object',
      properties: { name: pick(name), generateName: pick(generateName) },
    },
  };
}

const resourceSchemas = new WeakMap<SchemaNode, SchemaNode>();

const isEmbedded = (node: SchemaNode): boolean =>
  node['x-kubernetes-embedded-resource'] === true && mapValueSchema(node) === undefined;

/**
 * Adds `apiVersion`, `kind` and `metadata`, even if the schema lacks them. Only `name` and
 * `generateName` are accessible in `metadata`.
 */
function asResource(node: SchemaNode): SchemaNode {
  if (mapValueSchema(node) !== undefined) return node;
  return getOrCompute(resourceSchemas, node, () => ({
    type: 'object',
    properties: { ...node.properties, ...resourceProperties(node) },
    required: node.required ?? [],
  }));
}

/** Returns undefined if the schema has no CEL type. */
function typeOf(original: SchemaNode, name: string): Type | undefined {
  const node = isEmbedded(original) ? asResource(original) : original;
  if (minJsonBytes(node) === undefined) return undefined;
  const leaf = leafOf(node);
  if (leaf !== undefined) {
    const isString =
      leaf.type === types.string || leaf.type === types.bytes || leaf === intOrString;
    const maxSize = isString ? maxStringSize(node) : leaf.maxSize;
    return maxSize === undefined ? leaf.type : { ...leaf.type, maxSize };
  }
  if (node.items !== undefined && node.type === 'array') return listType(node, node.items, name);
  const value = mapValueSchema(node);
  return value === undefined ? objectType(node, name) : mapType(node, value, name);
}

/** Returns how many values fit in a request, given the overhead in bytes of each. */
const maxCountPerRequest = (node: SchemaNode, overheadBytes: number): number =>
  Math.floor(maxStringBytes / ((minJsonBytes(node) ?? 0) + overheadBytes));

function listType(node: SchemaNode, items: SchemaNode, name: string): SchemaList | undefined {
  const item = typeOf(items, `${name}.@idx`);
  const maxSize = limitOf(node, 'maxItems') ?? maxCountPerRequest(items, ','.length);
  const keys = {
    map: node['x-kubernetes-list-map-keys'] ?? [],
    set: [],
    atomic: undefined,
  }[node['x-kubernetes-list-type'] ?? 'atomic'];
  return item && { kind: 'list', item, maxSize, ...(keys && { keys }) };
}

/** The bytes that a map entry is assumed to add to its value: `"ab":` and a comma. */
const mapEntryOverhead = 6;

function mapType(node: SchemaNode, value: SchemaNode, name: string): Type | undefined {
  const valueType = typeOf(value, `${name}.@elem`);
  const maxSize = limitOf(node, 'maxProperties') ?? maxCountPerRequest(value, mapEntryOverhead);
  return valueType && { kind: 'map', key: types.string, value: valueType, maxSize };
}

/** Returns an object type whose fields are converted on first access. */
function objectType(node: SchemaNode, path: string): SchemaObject {
  const { properties = {}, 'x-type-name': name = path } = node;
  let cached: ReadonlyMap<string, SchemaField> | undefined;
  const fields = (): ReadonlyMap<string, SchemaField> => {
    cached ??= new Map(
      Object.entries(properties).flatMap(([field, schema]) => {
        const escaped = escapeIdentifier(field);
        const type = escaped === undefined ? undefined : typeOf(schema, `${name}.${escaped}`);
        return escaped === undefined || type === undefined
          ? []
          : [[escaped, { name: field, type }] as const];
      }),
    );
    return cached;
  };
  return {
    kind: 'object',
    name,
    get fields() {
      return fields();
    },
    fieldType: (field) => findSchemaField(fields(), field)?.type,
  };
}

/** Caches minimum sizes, because schemas are large and each rule needs the size of its own node. */
const minBytesCache = new WeakMap<SchemaNode, { readonly bytes: number | undefined }>();

/** The overhead of a field besides its name, in bytes: `"":` and a comma. */
const fieldOverhead = 4;

/**
 * Returns the size of the smallest valid value as JSON, or undefined if the schema has no CEL type.
 */
function minJsonBytes(node: SchemaNode): number | undefined {
  const cached = minBytesCache.get(node);
  if (cached !== undefined) return cached.bytes;
  const bytes = isEmbedded(node)
    ? minJsonBytes(asResource(node))
    : (leafOf(node)?.minBytes ?? minContainerBytes(node));
  minBytesCache.set(node, { bytes });
  return bytes;
}

function minContainerBytes(node: SchemaNode): number | undefined {
  const { items, type, properties = {}, required = [] } = node;
  if (type === 'array') return items && minJsonBytes(items) !== undefined ? 2 : undefined;
  if (type !== 'object') return undefined;
  const value = mapValueSchema(node);
  if (value !== undefined) return minJsonBytes(value) === undefined ? undefined : 2;
  let bytes = 2;
  for (const name of required) {
    const field = Object.hasOwn(properties, name) ? properties[name] : undefined;
    const fieldBytes = field && field.default === undefined ? minJsonBytes(field) : undefined;
    if (fieldBytes !== undefined) bytes += Buffer.byteLength(name) + fieldBytes + fieldOverhead;
  }
  return bytes;
}
