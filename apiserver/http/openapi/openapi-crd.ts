// Custom resources' types as the OpenAPI documents show them: what a definition leaves to the server (apiVersion, kind,
// metadata) is written out, at the root and in embedded resources.
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { refTo, type SchemaName, type TypeRegistry } from '../../schema/type-registry.js';

const objectMeta = refTo('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta');

/** A definition for the documents; the same object as long as the type is. */
export const publishedType = (name: SchemaName, types: TypeRegistry): SchemaNode =>
  types.isBuiltIn(name) ? types.get(name) : types.derived(published, name);

const published = (name: SchemaName, types: TypeRegistry): SchemaNode =>
  withHeader(withResources(types.get(name)));

/** What the definition itself says of these three does not count, as upstream. */
const withHeader = (node: SchemaNode): SchemaNode => ({
  ...node,
  properties: {
    ...node.properties,
    apiVersion: { type: 'string' },
    kind: { type: 'string' },
    metadata: objectMeta,
  },
});

/** The node itself when nothing is embedded in it. */
function withResources(node: SchemaNode): SchemaNode {
  const { additionalProperties, items, properties } = node;
  let made = node;
  if (properties !== undefined) {
    const inner = Object.entries(properties).map(([name, child]) => [name, inside(child)] as const);
    if (inner.some(([name, child]) => child !== properties[name]))
      made = { ...made, properties: Object.fromEntries(inner) };
  }
  if (items !== undefined) {
    const child = inside(items);
    if (child !== items) made = { ...made, items: child };
  }
  if (typeof additionalProperties === 'object') {
    const child = inside(additionalProperties);
    if (child !== additionalProperties) made = { ...made, additionalProperties: child };
  }
  return made;
}

function inside(node: SchemaNode): SchemaNode {
  const made = withResources(node);
  if (node['x-kubernetes-embedded-resource'] !== true) return made;
  const required = [...new Set([...(node.required ?? []), 'kind', 'apiVersion'])];
  return { ...withHeader(made), required };
}
