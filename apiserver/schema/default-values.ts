// Extracts the defaults from a CRD schema. Built-in types have their own tables in kinds/.
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import type { Default } from '../apimachinery/compiled-type.ts';
import { refName, type TypeRegistry } from './type-registry.ts';

export function defaultsOf(node: SchemaNode): ReadonlyMap<string, Default> {
  const defaults = new Map<string, Default>();
  for (const [name, child] of Object.entries(node.properties ?? {})) {
    const value = child.default as Json | undefined; // Safe because a schema is JSON.
    if (value !== undefined)
      defaults.set(name, { value, bytes: stringifyJson({ [name]: value }).length });
  }
  return defaults;
}

/** Returns what replaces a null where `node` is the schema of a list's items or a map's values. */
export function nullDefaultOf(node: SchemaNode | boolean | undefined): Default | undefined {
  if (typeof node !== 'object' || node['nullable'] === true) return undefined;
  const value = node.default as Json | undefined; // Safe because a schema is JSON.
  return value === undefined ? undefined : { value, bytes: stringifyJson(value).length };
}

const holdsDefaultsCache = new WeakMap<SchemaNode, boolean>();

/** Whether anything below the node has a default. */
export function holdsDefaults(node: SchemaNode, types: TypeRegistry): boolean {
  const name = refName(node);
  if (name !== undefined) return !types.isBuiltIn(name) && holdsDefaults(types.get(name), types);
  const cached = holdsDefaultsCache.get(node);
  if (cached !== undefined) return cached;
  // Ends the recursion for self-referential types, which have no defaults.
  holdsDefaultsCache.set(node, false);
  const { additionalProperties, items, properties = {} } = node;
  const hasDefaults =
    (nullDefaultOf(items) ?? nullDefaultOf(additionalProperties)) !== undefined ||
    (items !== undefined && holdsDefaults(items, types)) ||
    (typeof additionalProperties === 'object' && holdsDefaults(additionalProperties, types)) ||
    Object.values(properties).some(
      (child) => child.default !== undefined || holdsDefaults(child, types),
    );
  holdsDefaultsCache.set(node, hasDefaults);
  return hasDefaults;
}
