// Correlates list items between an old and a new object. Only map lists can be correlated.
import { equalJson, stringifyJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';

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
  let known: Map<string | undefined, Json> | undefined;
  return (item) => {
    known ??= new Map(old.map((each) => [identity(each), each]));
    return known.get(identity(item));
  };
}

/** Compares a value with its old value, ignoring the order of map lists. */
export function isUnchanged(value: Json, old: Json, node: SchemaNode): boolean {
  if (Array.isArray(value) && Array.isArray(old)) {
    const { items } = node;
    const find = itemsByKeys(old, node);
    if (find === undefined || items === undefined) return equalJson(value, old);
    return (
      value.length === old.length &&
      value.every((item) => {
        const before = find(item);
        return before !== undefined && isUnchanged(item, before, items);
      })
    );
  }
  if (!isJsonObject(value) || !isJsonObject(old)) return equalJson(value, old);
  const { properties = {}, additionalProperties } = node;
  const keys = Object.keys(value);
  return (
    keys.length === Object.keys(old).length &&
    keys.every((key) => {
      const [now, before] = [value[key], Object.hasOwn(old, key) ? old[key] : undefined];
      if (now === undefined || before === undefined) return now === before;
      const child = Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
      return typeof child === 'object' ? isUnchanged(now, before, child) : equalJson(now, before);
    })
  );
}
