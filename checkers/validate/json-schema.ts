// Converts a catalog's JSON schema back to the structural schema of the CRD that it was made from.
import { getObjects, valueAt } from '../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.js';

const keepsUnknown = 'x-kubernetes-preserve-unknown-fields';
const intOrString = 'x-kubernetes-int-or-string';
/** These keywords hold a number in JSON Schema. In a CRD, each is a flag beside the bound. */
const exclusiveBounds = { exclusiveMinimum: 'minimum', exclusiveMaximum: 'maximum' };
/** Limits the size of a schema after its `$ref`s are inlined, which can grow exponentially. */
const maxNodes = 500_000;

/** @throws Error if the value is not the schema of an object, or refers to another file. */
export function toStructuralSchema(root: Json): JsonObject {
  if (!isJsonObject(root) || !['properties', 'type', '$ref'].some((key) => key in root))
    throw new Error('it is not a JSON schema');
  let nodes = 0;
  const convert = (schema: Json | undefined, references: readonly string[]): JsonObject => {
    if (++nodes > maxNodes) throw new Error(`it expands to more than ${maxNodes} nodes`);
    if (!isJsonObject(schema)) return { [keepsUnknown]: true };
    const { $ref: reference } = schema;
    if (typeof reference !== 'string')
      return convertNode(schema, (child) => convert(child, references));
    if (!reference.startsWith('#')) throw new Error(`it refers to another file: ${reference}`);
    // A structural schema cannot recurse, so the inner value is not checked.
    if (references.includes(reference)) return { [keepsUnknown]: true };
    const keys = decodeURIComponent(reference).split('/').slice(1);
    const target = valueAt(
      root,
      keys.map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~')),
    );
    if (target === undefined) throw new Error(`its reference ${reference} has no target`);
    return convert(target, [...references, reference]);
  };
  const schema: JsonObject = { ...convert(root, []), type: 'object' };
  // Catalogs allow unknown fields at the top level, but the API server rejects them there too.
  if (valueAt(schema, ['properties', 'spec']) !== undefined)
    schema[keepsUnknown] = root[keepsUnknown] ?? false;
  return schema;
}

function convertNode(
  schema: JsonObject,
  convert: (child: Json | undefined) => JsonObject,
): JsonObject {
  const { type, properties, additionalProperties, items, const: constant, ...node } = schema;
  const types = [type ?? []].flat().filter((name) => name !== 'null');
  if (types.length === 1) node['type'] = types[0];
  if (Array.isArray(type) && type.includes('null')) node['nullable'] = true;
  if (constant !== undefined) node['enum'] = [constant];
  if (type === 'array' || items !== undefined) node['items'] = convert(items);
  if (isJsonObject(properties)) {
    // If a CRD has a field named "properties", the catalogs' converters mistake it for the keyword,
    // and add `additionalProperties: false` to the list of fields. That entry is removed here.
    const fields = Object.entries(properties).filter(([, child]) => child !== false);
    node['properties'] = Object.fromEntries(fields.map(([name, child]) => [name, convert(child)]));
  }
  if (isJsonObject(additionalProperties) && properties === undefined)
    node['additionalProperties'] = convert(additionalProperties);
  else if (additionalProperties !== false && (types.includes('object') || properties !== undefined))
    node[keepsUnknown] = true;
  for (const junctor of ['allOf', 'anyOf', 'oneOf'])
    if (junctor in node) node[junctor] = getObjects(node, junctor).map(convert);
  if ('not' in node) node['not'] = convert(node['not']);
  for (const [exclusive, bound] of Object.entries(exclusiveBounds))
    if (typeof node[exclusive] === 'number') {
      node[bound] = node[exclusive];
      node[exclusive] = true;
    }
  // JSON Schema writes a CRD's int-or-string as two types, or as a `oneOf` of them.
  const alternatives = [...types, ...getObjects(node, 'oneOf').map((branch) => branch['type'])];
  if (
    alternatives.length === 2 &&
    alternatives.includes('string') &&
    alternatives.includes('integer')
  )
    node[intOrString] = true;
  return node;
}
