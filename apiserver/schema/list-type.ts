// Derives from a list's schema how its items are owned and merged.
import { compareUtf8 } from '../apimachinery/utf8-compare.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { ListType, Type } from '../apimachinery/compiled-type.ts';
import { nullDefaultOf } from './default-values.ts';
import type { TypeRegistry } from './type-registry.ts';

export function compileListType(
  node: SchemaNode,
  item: Type,
  types: TypeRegistry,
  isBuiltIn: boolean,
): ListType {
  const { items } = node;
  const keyNames = listKeyNames(node);
  const itemNode = items === undefined ? {} : types.resolve(items);
  const keys = (keyNames ?? []).map((name) => ({
    name,
    default: keyDefault(itemNode, name, isBuiltIn),
  }));
  return {
    item,
    kind: keyNames === undefined ? 'atomic' : keyNames.length === 0 ? 'set' : 'map',
    keys,
    sortedKeys: [...keys].sort((a, b) => compareUtf8(a.name, b.name)),
    nullDefault: isBuiltIn ? undefined : nullDefaultOf(items),
  };
}

/** Returns the value of a missing list key. In a Go struct, a missing required field is '' or 0. */
function keyDefault(
  { properties = {}, required }: SchemaNode,
  name: string,
  isBuiltIn: boolean,
): Json | undefined {
  const property = Object.hasOwn(properties, name) ? properties[name] : undefined;
  // Safe because a schema is JSON.
  if (property?.default !== undefined) return property.default as Json;
  if (!isBuiltIn || required?.includes(name) !== true) return undefined;
  return property?.type === 'string' ? '' : property?.type === 'integer' ? 0 : undefined;
}

/**
 * Returns undefined for an atomic list and [] for a set. Older types only have a patch strategy.
 */
function listKeyNames(node: SchemaNode): readonly string[] | undefined {
  switch (node['x-kubernetes-list-type']) {
    case 'atomic':
      return undefined;
    case 'set':
      return [];
    case 'map':
      return node['x-kubernetes-list-map-keys'] ?? [];
    default: {
      const strategy = node['x-kubernetes-patch-strategy'];
      if (strategy !== 'merge' && strategy !== 'merge,retainKeys') return undefined;
      const mergeKey = node['x-kubernetes-patch-merge-key'];
      return mergeKey === undefined ? [] : [mergeKey];
    }
  }
}
