// Derives CEL types from an OpenAPI schema. Each type carries its maximum size for cost estimation.
// If the schema sets no limit, the maximum follows from the request size limit and the smallest
// JSON encoding of an element.
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { types, type ObjectType, type SimpleType, type Type } from '../checker/types.js';
import { escapedName, isWord } from './identifier-escaping.js';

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

interface Sized {
  readonly type: Type;
  /** The size of the smallest valid value, encoded as JSON. */
  readonly bytesMin: number;
}

/** The longest string that fits in a 3 MiB request, excluding its quotes. */
const textBytesMax = 3 * 1024 * 1024 - 2;

/**
 * Returns the CEL type of a schema, or undefined if expressions cannot access its values.
 * `isResource` is true for the root of a resource.
 */
export function schemaType(
  node: SchemaNode,
  isResource = false,
  name = 'object',
): Sized | undefined {
  const whole = isResource ? asResource(node) : node;
  const type = typeOf(whole, name);
  return type && { type, bytesMin: bytesMinOf(whole) ?? 0 };
}

export const isSchemaObject = (type: Type): type is SchemaObject =>
  type.kind === 'object' && 'fields' in type;

/** Looks up a field. Reserved words are valid after a dot, so `self.if` means `self.__if__`. */
export const fieldNamed = (fields: SchemaObject['fields'], name: string): SchemaField | undefined =>
  fields.get(name) ?? (isWord(name) ? fields.get(`__${name}__`) : undefined);

interface Leaf {
  readonly type: SimpleType;
  readonly bytesMin: number;
  readonly sizeMax?: number;
}

const leaves: Readonly<Record<string, Leaf>> = {
  boolean: { type: types.bool, bytesMin: 4 },
  integer: { type: types.int, bytesMin: 1 },
  number: { type: types.double, bytesMin: 1 },
  string: { type: types.string, bytesMin: 2 },
};

/** The CEL types of string formats. */
const formats: Readonly<Record<string, Leaf>> = {
  byte: { type: types.bytes, bytesMin: 2 },
  duration: { type: types.duration, bytesMin: 3, sizeMax: 32 },
  date: { type: types.timestamp, bytesMin: 12, sizeMax: 12 },
  'date-time': { type: types.timestamp, bytesMin: 21, sizeMax: 32 },
};

const intOrString: Leaf = { type: types.dyn, bytesMin: 1 };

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
const charactersMax = 4;

function textSizeMax(node: SchemaNode): number {
  const lengthMax = limitOf(node, 'maxLength');
  if (node.format === 'byte') return lengthMax ?? textBytesMax;
  if (lengthMax !== undefined) return lengthMax * charactersMax;
  const isText = leafOf(node)?.type === types.string;
  const texts = isText ? (node.enum ?? []).filter((value) => typeof value === 'string') : [];
  if (texts.length === 0) return textBytesMax;
  return texts.reduce((longest, text) => Math.max(longest, Buffer.byteLength(text)), 0);
}

const valueOf = ({ additionalProperties }: SchemaNode): SchemaNode | undefined =>
  typeof additionalProperties === 'object' ? additionalProperties : undefined;

const text: SchemaNode = { type: 'string' };
const ofResources: SchemaNode['properties'] = {
  apiVersion: text,
  kind: text,
  metadata: { type: 'object', properties: { name: text, generateName: text } },
};

const resources = new WeakMap<SchemaNode, SchemaNode>();

const isEmbedded = (node: SchemaNode): boolean =>
  node['x-kubernetes-embedded-resource'] === true && valueOf(node) === undefined;

/**
 * Adds `apiVersion`, `kind` and `metadata`, whatever the schema says about them. Only `name` and
 * `generateName` are accessible in `metadata`.
 */
function asResource(node: SchemaNode): SchemaNode {
  if (valueOf(node) !== undefined) return node;
  const known = resources.get(node);
  if (known !== undefined) return known;
  const made: SchemaNode = {
    type: 'object',
    properties: { ...node.properties, ...ofResources },
    required: node.required ?? [],
  };
  resources.set(node, made);
  return made;
}

/** Returns undefined if the schema has no CEL type. */
function typeOf(given: SchemaNode, name: string): Type | undefined {
  const node = isEmbedded(given) ? asResource(given) : given;
  if (bytesMinOf(node) === undefined) return undefined;
  const leaf = leafOf(node);
  if (leaf !== undefined) {
    const isText = leaf.type === types.string || leaf.type === types.bytes || leaf === intOrString;
    const sizeMax = isText ? textSizeMax(node) : leaf.sizeMax;
    return sizeMax === undefined ? leaf.type : { ...leaf.type, sizeMax };
  }
  if (node.items !== undefined && node.type === 'array') return listType(node, node.items, name);
  const value = valueOf(node);
  return value === undefined ? objectType(node, name) : mapType(node, value, name);
}

/** Returns how many values fit in a request, given the overhead in bytes of each. */
const countMax = (node: SchemaNode, around: number): number =>
  Math.floor(textBytesMax / ((bytesMinOf(node) ?? 0) + around));

function listType(node: SchemaNode, items: SchemaNode, name: string): SchemaList | undefined {
  const item = typeOf(items, `${name}.@idx`);
  const sizeMax = limitOf(node, 'maxItems') ?? countMax(items, ','.length);
  const keys = {
    map: node['x-kubernetes-list-map-keys'] ?? [],
    set: [],
    atomic: undefined,
  }[node['x-kubernetes-list-type'] ?? 'atomic'];
  return item && { kind: 'list', item, sizeMax, ...(keys && { keys }) };
}

/** The overhead of a map entry with the shortest key, in bytes: `"a":` and a comma. */
const aroundMember = 6;

function mapType(node: SchemaNode, value: SchemaNode, name: string): Type | undefined {
  const found = typeOf(value, `${name}.@elem`);
  const sizeMax = limitOf(node, 'maxProperties') ?? countMax(value, aroundMember);
  return found && { kind: 'map', key: types.string, value: found, sizeMax };
}

/** Returns an object type whose fields are converted on first access. */
function objectType(node: SchemaNode, place: string): SchemaObject {
  const { properties = {}, 'x-type-name': name = place } = node;
  let known: ReadonlyMap<string, SchemaField> | undefined;
  const fields = (): ReadonlyMap<string, SchemaField> => {
    known ??= new Map(
      Object.entries(properties).flatMap(([field, schema]) => {
        const written = escapedName(field);
        const type = written === undefined ? undefined : typeOf(schema, `${name}.${written}`);
        return written === undefined || type === undefined
          ? []
          : [[written, { name: field, type }] as const];
      }),
    );
    return known;
  };
  return {
    kind: 'object',
    name,
    get fields() {
      return fields();
    },
    fieldType: (field) => fieldNamed(fields(), field)?.type,
  };
}

/** Caches minimum sizes, because schemas are large and each rule needs the size of its own node. */
const smallest = new WeakMap<SchemaNode, { readonly bytes: number | undefined }>();

/** The overhead of a field besides its name, in bytes: `"":` and a comma. */
const aroundField = 4;

/**
 * Returns the size of the smallest valid value as JSON, or undefined if the schema has no CEL type.
 */
function bytesMinOf(node: SchemaNode): number | undefined {
  const known = smallest.get(node);
  if (known !== undefined) return known.bytes;
  const bytes = isEmbedded(node)
    ? bytesMinOf(asResource(node))
    : (leafOf(node)?.bytesMin ?? bytesMinOfHolder(node));
  smallest.set(node, { bytes });
  return bytes;
}

function bytesMinOfHolder(node: SchemaNode): number | undefined {
  const { items, type, properties = {}, required = [] } = node;
  if (type === 'array') return items && bytesMinOf(items) !== undefined ? 2 : undefined;
  if (type !== 'object') return undefined;
  const value = valueOf(node);
  if (value !== undefined) return bytesMinOf(value) === undefined ? undefined : 2;
  let bytes = 2;
  for (const name of required) {
    const field = Object.hasOwn(properties, name) ? properties[name] : undefined;
    const least = field && field.default === undefined ? bytesMinOf(field) : undefined;
    if (least !== undefined) bytes += Buffer.byteLength(name) + least + aroundField;
  }
  return bytes;
}
