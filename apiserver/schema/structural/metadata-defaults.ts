// Prunes unknown fields from defaults for the metadata of embedded resources.
import { cloneJson } from '../../apimachinery/json/json.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { objectMeta } from '../compile-type.ts';
import { prune } from '../prune.ts';
import { embeddedResources } from './validate-custom-resource.ts';

/** Prunes a default value that contains whole embedded resources. */
export function prunedDefault(value: Json, node: SchemaNode): Json {
  const pruned = cloneJson(value);
  for (const { resource } of embeddedResources(pruned, node))
    prune(resource['metadata'] ?? null, objectMeta());
  return pruned;
}

export function prunedMetadata(node: SchemaNode): SchemaNode {
  const value = cloneJson((node.default ?? null) as Json); // Safe because a schema is JSON.
  prune(value, objectMeta());
  const knownProperties = Object.entries(node.properties ?? {}).filter(([key]) =>
    objectMeta().map?.fields.has(key),
  );
  return {
    ...node,
    ...(value === null ? {} : { default: value }),
    ...(node.properties === undefined ? {} : { properties: Object.fromEntries(knownProperties) }),
  };
}
