// Converts a JSON Schema from --schema-location back to the structural schema of a CRD, so that the
// API server's own validation can check objects against it. Catalogs such as datreeio/CRDs-catalog
// generate these files from CRDs, and the conversion undoes what their generators change:
//
//   JSON Schema                             CRD
//   $ref: "#/definitions/port"              a copy of that definition
//   type: [string, "null"]                  type: string, nullable: true
//   const: a                                enum: [a]
//   exclusiveMinimum: 0                     minimum: 0, exclusiveMinimum: true
//   type: [string, integer]                 x-kubernetes-int-or-string: true
//   no `additionalProperties: false`        x-kubernetes-preserve-unknown-fields: true
import { getObjects, valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';

const preserveUnknownFields = 'x-kubernetes-preserve-unknown-fields';
const intOrString = 'x-kubernetes-int-or-string';
/** These keywords hold a number in JSON Schema. In a CRD, each is a flag beside the bound. */
const exclusiveBounds = { exclusiveMinimum: 'minimum', exclusiveMaximum: 'maximum' };
/** Limits the size of a schema after its `$ref`s are inlined, which can grow exponentially. */
const maxNodes = 500_000;

/** @throws Error if the value is not the schema of an object, or refers to another file. */
export function toStructuralSchema(root: Json): JsonObject {
  if (!isJsonObject(root) || !['properties', 'type', '$ref'].some((key) => key in root))
    throw new Error('it is not a JSON schema');
  let nodeCount = 0;
  /** @param openReferences The `$ref`s that are being inlined around this schema. */
  const convert = (schema: Json | undefined, openReferences: readonly string[]): JsonObject => {
    if (++nodeCount > maxNodes) throw new Error(`it expands to more than ${maxNodes} nodes`);
    if (!isJsonObject(schema)) return { [preserveUnknownFields]: true };
    const { $ref: reference } = schema;
    if (typeof reference !== 'string')
      return convertNode(schema, (child) => convert(child, openReferences));
    // A structural schema cannot recurse, so where a definition contains itself, any value is
    // allowed.
    if (openReferences.includes(reference)) return { [preserveUnknownFields]: true };
    return convert(resolveReference(root, reference), [...openReferences, reference]);
  };
  const schema: JsonObject = { ...convert(root, []), type: 'object' };
  // A typo such as `sepc` must be an error, although catalogs allow unknown top-level fields. So
  // only the schema's own `x-kubernetes-preserve-unknown-fields` allows them. A schema without
  // `spec` stays as it is, because it may not list all fields.
  if (valueAt(schema, ['properties', 'spec']) !== undefined)
    schema[preserveUnknownFields] = root[preserveUnknownFields] ?? false;
  return schema;
}

/** Follows a reference such as `#/definitions/port`, which is a JSON Pointer (RFC 6901). */
function resolveReference(root: JsonObject, reference: string): Json {
  if (!reference.startsWith('#')) throw new Error(`it refers to another file: ${reference}`);
  const keys = decodeURIComponent(reference)
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
  const target = valueAt(root, keys);
  if (target === undefined) throw new Error(`its reference ${reference} has no target`);
  return target;
}

/** Converts the keywords of one schema. Those that mean the same in a CRD are copied. */
function convertNode(
  schema: JsonObject,
  convertChild: (child: Json | undefined) => JsonObject,
): JsonObject {
  const { type, properties, additionalProperties, items, const: constant, ...node } = schema;
  const types = [type ?? []].flat().filter((name) => name !== 'null');
  if (types.length === 1) node['type'] = types[0];
  if (Array.isArray(type) && type.includes('null')) node['nullable'] = true;
  if (constant !== undefined) node['enum'] = [constant];
  if (type === 'array' || items !== undefined) node['items'] = convertChild(items);

  if (isJsonObject(properties)) {
    // If a CRD has a field named "properties", the catalogs' generators mistake it for the keyword,
    // and add `additionalProperties: false` to the list of fields. That entry is removed here.
    const fields = Object.entries(properties).filter(([, child]) => child !== false);
    node['properties'] = Object.fromEntries(
      fields.map(([name, child]) => [name, convertChild(child)]),
    );
  }
  // A CRD cannot have both `properties` and a schema in `additionalProperties`. If a JSON Schema
  // has both, the keys that `properties` does not list may have any value.
  const isMap = isJsonObject(additionalProperties) && properties === undefined;
  const isObject = types.includes('object') || properties !== undefined;
  if (isMap) node['additionalProperties'] = convertChild(additionalProperties);
  else if (isObject && additionalProperties !== false) node[preserveUnknownFields] = true;

  for (const keyword of ['allOf', 'anyOf', 'oneOf'])
    if (keyword in node) node[keyword] = getObjects(node, keyword).map(convertChild);
  if ('not' in node) node['not'] = convertChild(node['not']);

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
