// Converts the schema of a CRD version into an entry for the type registry. Drops unsupported
// keywords, and uses the same OpenAPI definition name as kube-apiserver.
import type { Json } from '../apimachinery/kube-object.ts';
import { type SchemaNode, isEmbeddedResource } from '../apimachinery/schema-node.ts';
import { prunedDefault, prunedMetadata } from '../schema/structural/metadata-defaults.ts';
import type { SchemaName } from '../kinds/resource.ts';
import type { ParsedCrd, CrdVersion } from './crd.ts';

/** `stable.example.com`, `v1`, `Widget` -> `com.example.stable.v1.Widget`. */
export function customSchemaName(group: string, version: string, kind: string): SchemaName {
  const name = `${group.split('.').reverse().join('.')}.${version}.${kind}`;
  return builtInSchemaName.test(name) ? `custom.${name}` : name;
}

/**
 * Matches the names of built-in schemas. A CRD in the group `core.api.k8s.io` would otherwise be
 * able to take the name `io.k8s.api.core.v1.Pod`.
 */
const builtInSchemaName =
  /^io\.k8s\.(?:api|apiextensions-apiserver|apimachinery|kube-aggregator)\./;

export function buildCrdVersionSchema(
  { group, acceptedNames, preservesUnknownFields }: ParsedCrd,
  { name, schema = anyObjectSchema, selectableFields }: CrdVersion,
): SchemaNode {
  const fields = selectableFields.map((path) => ({ fieldPath: path.replace(/^\./, '') }));
  return {
    ...normalizeSchema(preservesUnknownFields ? preserveUnknownFields(schema) : schema),
    'x-kubernetes-group-version-kind': [{ group, version: name, kind: acceptedNames.kind }],
    ...(fields.length === 0 ? {} : { 'x-kubernetes-selectable-fields': fields }),
  };
}

/** The schema for old CRDs, from before schemas were required. */
const anyObjectSchema: SchemaNode = {
  type: 'object',
  'x-kubernetes-preserve-unknown-fields': true,
};

/** Sets x-kubernetes-preserve-unknown-fields on every object in the schema. */
function preserveUnknownFields(node: SchemaNode): SchemaNode {
  const { additionalProperties, items, properties = {}, type = '' } = node;
  const entries = Object.entries(properties).map(
    ([name, child]) => [name, preserveUnknownFields(child)] as const,
  );
  const isObject =
    type === 'object' || (type === '' && node['x-kubernetes-int-or-string'] !== true);
  return {
    ...node,
    ...(entries.length === 0 ? {} : { properties: Object.fromEntries(entries) }),
    ...(items === undefined ? {} : { items: preserveUnknownFields(items) }),
    ...(isNode(additionalProperties)
      ? { additionalProperties: preserveUnknownFields(additionalProperties) }
      : {}),
    ...(isObject && additionalProperties === undefined
      ? { 'x-kubernetes-preserve-unknown-fields': true }
      : {}),
  };
}

const copiedKeywords: ReadonlySet<string> = new Set([
  'description',
  'enum',
  'example',
  'exclusiveMaximum',
  'exclusiveMinimum',
  'externalDocs',
  'format',
  'maxItems',
  'maxLength',
  'maxProperties',
  'maximum',
  'minItems',
  'minLength',
  'minProperties',
  'minimum',
  'multipleOf',
  'nullable',
  'pattern',
  'required',
  'title',
  'type',
  'uniqueItems',
]);

/** Drops unknown keywords and empty strings, as decoding into the Go types does. */
function normalizeSchema(node: SchemaNode): SchemaNode {
  const normalized: Record<string, unknown> = {};
  for (const [keyword, value] of Object.entries(node)) {
    if (value === undefined || (value === '' && keyword !== 'default')) continue;
    if (keyword === 'default') normalized[keyword] = prunedDefault(value as Json, node); // Safe because a schema is JSON.
    else if (copiedKeywords.has(keyword) || keyword.startsWith('x-kubernetes-'))
      normalized[keyword] = value;
    else if (keyword === 'properties') normalized[keyword] = normalizeProperties(node);
    else if (subschemaKeywords.has(keyword) && isNode(value))
      normalized[keyword] = normalizeSchema(value);
    else if (keyword === 'additionalProperties') normalized[keyword] = value;
    else if (subschemaListKeywords.has(keyword) && Array.isArray(value))
      normalized[keyword] = value.map((branch: SchemaNode) => normalizeSchema(branch));
  }
  return normalized;
}

function normalizeProperties(node: SchemaNode): Readonly<Record<string, SchemaNode>> {
  const entries = Object.entries(node.properties ?? {}).map(([name, child]) => {
    const normalized = normalizeSchema(child);
    const isMetadata = isEmbeddedResource(node) && name === 'metadata';
    return [name, isMetadata ? prunedMetadata(normalized) : normalized] as const;
  });
  return Object.fromEntries(entries);
}

const subschemaKeywords: ReadonlySet<string> = new Set(['additionalProperties', 'items', 'not']);
const subschemaListKeywords: ReadonlySet<string> = new Set(['allOf', 'anyOf', 'oneOf']);

const isNode = (value: unknown): value is SchemaNode =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
