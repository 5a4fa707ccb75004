// listOf: how the items of a list are owned and merged, from what its schema says.
import { compareText } from '../apimachinery/utf8-compare.js';
import type { Json } from '../apimachinery/kube-object.js';
import type { SchemaNode } from '../apimachinery/schema-node.js';
import type { ListType, Type } from '../apimachinery/compiled-type.js';
import type { TypeRegistry } from './type-registry.js';

export function listOf(
  node: SchemaNode,
  item: Type,
  types: TypeRegistry,
  isBuiltIn: boolean,
): ListType {
  const { items } = node;
  const names = keysOf(node);
  const itemNode = items === undefined ? {} : types.resolve(items);
  const keys = (names ?? []).map((name) => ({
    name,
    default: keyDefault(itemNode, name, isBuiltIn),
  }));
  return {
    item,
    kind: names === undefined ? 'atomic' : names.length === 0 ? 'set' : 'map',
    keys,
    sortedKeys: [...keys].sort((a, b) => compareText(a.name, b.name)),
  };
}

/** What an item without this key is told apart by. A Go struct always has its required members: an absent one is '' or 0. */
function keyDefault(
  { properties = {}, required }: SchemaNode,
  name: string,
  isBuiltIn: boolean,
): Json | undefined {
  const property = Object.hasOwn(properties, name) ? properties[name] : undefined;
  if (property?.default !== undefined) return property.default as Json; // as: a schema is JSON
  if (!isBuiltIn || required?.includes(name) !== true) return undefined;
  return property?.type === 'string' ? '' : property?.type === 'integer' ? 0 : undefined;
}

/** Undefined: atomic; none: a set. Older types only say how they merge in a strategic merge patch. */
function keysOf(node: SchemaNode): readonly string[] | undefined {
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
