// A built-in type as OpenAPI publishes it: without the fields and enum values that the release lacks.
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { SchemaName } from '../schema/type-registry.ts';
import { shortTypeName } from './feature-finder.ts';
import { features } from './features.ts';
import type { Release } from './release.ts';

/** The OpenAPI caches compare types by identity, so each release has one result for a type. */
const published = new WeakMap<Release, WeakMap<SchemaNode, SchemaNode>>();

export function schemaInRelease(release: Release, name: SchemaName, node: SchemaNode): SchemaNode {
  const nodes = published.get(release) ?? new WeakMap<SchemaNode, SchemaNode>();
  published.set(release, nodes);
  const result = nodes.get(node) ?? withoutMissingFeatures(release, name, node);
  nodes.set(node, result);
  return result;
}

function withoutMissingFeatures(release: Release, name: SchemaName, node: SchemaNode): SchemaNode {
  const type = shortTypeName(name);
  const missing = features.filter((feature) => feature.type === type && !release.knows(feature));
  if (missing.length === 0) return node;
  const properties = { ...node.properties };
  for (const { field = '', value } of missing) {
    const property = properties[field];
    if (value === undefined) Reflect.deleteProperty(properties, field);
    else if (property !== undefined) properties[field] = withoutValues(property, value);
  }
  return { ...node, properties };
}

function withoutValues(node: SchemaNode, pattern: RegExp): SchemaNode {
  if (node.items !== undefined) return { ...node, items: withoutValues(node.items, pattern) };
  const values = node.enum?.filter((value) => typeof value !== 'string' || !pattern.test(value));
  return values === undefined ? node : { ...node, enum: values };
}
