// Prepares CRD schemas for OpenAPI by adding the implicit apiVersion, kind and metadata properties,
// at the root and in embedded resources.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import type { Release } from '../../releases/release.ts';
import { schemaInRelease } from '../../releases/schema-in-release.ts';
import { refTo, type SchemaName, type TypeRegistry } from '../../schema/type-registry.ts';

const objectMeta = refTo('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta');

/** Returns the schema to publish. That of a CRD keeps its identity for as long as the type does. */
export const publishedType = (
  name: SchemaName,
  types: TypeRegistry,
  release: Release,
): SchemaNode =>
  types.isBuiltIn(name)
    ? schemaInRelease(release, name, types.get(name))
    : types.derived(buildPublishedType, name);

const buildPublishedType = (name: SchemaName, types: TypeRegistry): SchemaNode =>
  withTypeAndObjectMeta(expandEmbeddedResources(types.get(name)));

/** Overrides whatever the CRD declares for these three properties, as upstream does. */
const withTypeAndObjectMeta = (node: SchemaNode): SchemaNode => ({
  ...node,
  properties: {
    ...node.properties,
    apiVersion: { type: 'string' },
    kind: { type: 'string' },
    metadata: objectMeta,
  },
});

/** Returns the same node if it contains no embedded resource. */
function expandEmbeddedResources(node: SchemaNode): SchemaNode {
  const { additionalProperties, items, properties } = node;
  let result = node;
  if (properties !== undefined) {
    const expanded = Object.entries(properties).map(
      ([name, child]) => [name, expandChild(child)] as const,
    );
    if (expanded.some(([name, child]) => child !== properties[name]))
      result = { ...result, properties: Object.fromEntries(expanded) };
  }
  if (items !== undefined) {
    const child = expandChild(items);
    if (child !== items) result = { ...result, items: child };
  }
  if (typeof additionalProperties === 'object') {
    const child = expandChild(additionalProperties);
    if (child !== additionalProperties) result = { ...result, additionalProperties: child };
  }
  return result;
}

function expandChild(node: SchemaNode): SchemaNode {
  const result = expandEmbeddedResources(node);
  if (node['x-kubernetes-embedded-resource'] !== true) return result;
  const required = [...new Set([...(node.required ?? []), 'kind', 'apiVersion'])];
  return { ...withTypeAndObjectMeta(result), required };
}
