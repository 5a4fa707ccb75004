// Converts the schema of a CRD version into an entry for the type registry. Drops unsupported
// keywords, and uses the same OpenAPI definition name as kube-apiserver.
import type { Json } from '../apimachinery/kube-object.js';
import type { SchemaNode } from '../apimachinery/schema-node.js';
import { prunedDefault, prunedMetadata } from '../schema/structural/metadata-defaults.js';
import type { SchemaName } from '../kinds/resource.js';
import type { CustomDefinition, CustomVersion } from './crd.js';

/** `stable.example.com`, `v1`, `Widget` -> `com.example.stable.v1.Widget`. */
export function customSchemaName(group: string, version: string, kind: string): SchemaName {
  const name = `${group.split('.').reverse().join('.')}.${version}.${kind}`;
  return ofBuiltIn.test(name) ? `custom.${name}` : name;
}

/**
 * Matches the names of built-in schemas. A CRD in the group `core.api.k8s.io` would otherwise be
 * able to take the name `io.k8s.api.core.v1.Pod`.
 */
const ofBuiltIn = /^io\.k8s\.(?:api|apiextensions-apiserver|apimachinery|kube-aggregator)\./;

export function customType(
  { group, acceptedNames, keepsUnknown }: CustomDefinition,
  { name, schema, selectableFields }: CustomVersion,
): SchemaNode {
  const fields = selectableFields.map((path) => ({ fieldPath: path.replace(/^\./, '') }));
  return {
    ...plain(keepsUnknown ? opened(schema ?? anything) : (schema ?? anything)),
    'x-kubernetes-group-version-kind': [{ group, version: name, kind: acceptedNames.kind }],
    ...(fields.length === 0 ? {} : { 'x-kubernetes-selectable-fields': fields }),
  };
}

/** The schema for old CRDs, from before schemas were required. */
const anything: SchemaNode = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

/** Sets x-kubernetes-preserve-unknown-fields on every object in the schema. */
function opened(node: SchemaNode): SchemaNode {
  const { additionalProperties, items, properties = {}, type = '' } = node;
  const members = Object.entries(properties).map(([name, child]) => [name, opened(child)] as const);
  const isObject =
    type === 'object' || (type === '' && node['x-kubernetes-int-or-string'] !== true);
  return {
    ...node,
    ...(members.length === 0 ? {} : { properties: Object.fromEntries(members) }),
    ...(items === undefined ? {} : { items: opened(items) }),
    ...(isNode(additionalProperties) ? { additionalProperties: opened(additionalProperties) } : {}),
    ...(isObject && additionalProperties === undefined
      ? { 'x-kubernetes-preserve-unknown-fields': true }
      : {}),
  };
}

const copied: ReadonlySet<string> = new Set([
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
function plain(node: SchemaNode): SchemaNode {
  const made: Record<string, unknown> = {};
  for (const [keyword, value] of Object.entries(node)) {
    if (value === undefined || (value === '' && keyword !== 'default')) continue;
    if (keyword === 'default')
      made[keyword] = prunedDefault(value as Json, node); // Safe because a schema is JSON.
    else if (copied.has(keyword) || keyword.startsWith('x-kubernetes-')) made[keyword] = value;
    else if (keyword === 'properties') made[keyword] = plainMembers(node);
    else if (schemas.has(keyword) && isNode(value)) made[keyword] = plain(value);
    else if (keyword === 'additionalProperties') made[keyword] = value;
    else if (lists.has(keyword) && Array.isArray(value))
      made[keyword] = value.map((branch: SchemaNode) => plain(branch));
  }
  return made;
}

function plainMembers(node: SchemaNode): Readonly<Record<string, SchemaNode>> {
  const embeds = node['x-kubernetes-embedded-resource'] === true;
  const members = Object.entries(node.properties ?? {}).map(([name, child]) => {
    const made = plain(child);
    return [name, embeds && name === 'metadata' ? prunedMetadata(made) : made] as const;
  });
  return Object.fromEntries(members);
}

const schemas: ReadonlySet<string> = new Set(['additionalProperties', 'items', 'not']);
const lists: ReadonlySet<string> = new Set(['allOf', 'anyOf', 'oneOf']);

const isNode = (value: unknown): value is SchemaNode =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
