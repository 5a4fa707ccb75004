// Correlates list items between an old and a new object. Only map lists can be correlated.
import { equalJson, stringifyJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';

/**
 * Returns a function that finds an item's old counterpart, or undefined if it is not a map list.
 */
export function itemsByKeys(
  old: readonly Json[],
  node: SchemaNode,
): ((item: Json) => Json | undefined) | undefined {
  const keys = node['x-kubernetes-list-map-keys'];
  if (node['x-kubernetes-list-type'] !== 'map' || keys === undefined) return undefined;
  const identity = (item: Json): string | undefined =>
    isJsonObject(item) ? stringifyJson(keys.map((key) => item[key] ?? null)) : undefined;
  let oldByIdentity: Map<string | undefined, Json> | undefined;
  return (item) => {
    oldByIdentity ??= new Map(old.map((oldItem) => [identity(oldItem), oldItem]));
    return oldByIdentity.get(identity(item));
  };
}

/** Compares a value with its old value, ignoring the order of map lists. */
export function isUnchanged(value: Json, old: Json, node: SchemaNode): boolean {
  if (Array.isArray(value) && Array.isArray(old)) {
    const { items } = node;
    const findOldItem = itemsByKeys(old, node);
    if (findOldItem === undefined || items === undefined) return equalJson(value, old);
    return (
      value.length === old.length &&
      value.every((item) => {
        const previous = findOldItem(item);
        return previous !== undefined && isUnchanged(item, previous, items);
      })
    );
  }
  if (!isJsonObject(value) || !isJsonObject(old)) return equalJson(value, old);
  const { properties = {}, additionalProperties } = node;
  const keys = Object.keys(value);
  return (
    keys.length === Object.keys(old).length &&
    keys.every((key) => {
      const [current, previous] = [value[key], Object.hasOwn(old, key) ? old[key] : undefined];
      if (current === undefined || previous === undefined) return current === previous;
      const child = Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
      return typeof child === 'object'
        ? isUnchanged(current, previous, child)
        : equalJson(current, previous);
    })
  );
}
