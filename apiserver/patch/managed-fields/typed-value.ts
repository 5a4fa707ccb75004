// Helpers for traversing a value according to its type: its kind, its fields, and the path elements
// of its list items. The rules are those of structured-merge-diff's typed package.
import { goJson } from '../../apimachinery/json/go-json.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.ts';
import { valueElement } from './path-element.ts';

export type ValueKind = 'map' | 'scalar' | 'list';

/** Returns the value's own kind if the type allows it, or else the kind that the type expects. */
export function resolveValueKind(type: Type, value: Json): ValueKind {
  if (typeof value !== 'object' && type.scalar !== undefined) return 'scalar';
  if (Array.isArray(value) && type.list !== undefined) return 'list';
  if (type.map !== undefined) return 'map';
  return type.scalar === undefined ? 'list' : 'scalar';
}

export const asMap = (value: Json | undefined): JsonObject | undefined =>
  isJsonObject(value) ? value : undefined;

export const asList = (value: Json | undefined): readonly Json[] | undefined =>
  Array.isArray(value) ? value : undefined;

/**
 * Returns the keys with defined values. Call it once per traversal, because listing the keys of a
 * large map costs more than visiting them.
 */
export function definedKeys(map: JsonObject): string[] {
  const names = Object.keys(map);
  const areAllDefined = names.every((name) => map[name] !== undefined);
  return areAllDefined ? names : names.filter((name) => map[name] !== undefined);
}

/** Returns a field's type. Undeclared fields are treated as untyped; they are pruned elsewhere. */
export function mapFieldType(map: MapType, name: string): Type {
  return map.fields.get(name)?.type ?? map.valueType ?? anything;
}

/** A list item that cannot be identified by its keys or value. */
export class ListItemError extends Error {}

/**
 * Returns the path element of an item in a set or keyed list.
 * @throws ListItemError if the item cannot be identified.
 */
export function itemElement(type: ListType, item: Json): string {
  const element = tryItemElement(type, item);
  if (element === undefined) throw new ListItemError(itemProblem(type, item));
  return element;
}

/**
 * Like `itemElement`, but returns undefined instead of throwing. A list may have a million invalid
 * items, and errors are expensive. Used for stored objects, whose invalid items must not block
 * later writes.
 */
export function tryItemElement(type: ListType, item: Json): string | undefined {
  if (type.kind !== 'map') return typeof item === 'object' ? undefined : valueElement(item);
  if (!isJsonObject(item)) return undefined;
  let keyJson = '';
  for (const key of type.sortedKeys) {
    const written = ownValue(item, key.name);
    // As in kube-apiserver, a key that is null is not omitted.
    const value = written ?? key.default ?? written;
    if (value === undefined) continue;
    keyJson += `${keyJson === '' ? '' : ','}${goJson(key.name)}:${goJson(value)}`;
  }
  return keyJson === '' ? undefined : `k:{${keyJson}}`;
}

function itemProblem({ kind, keys }: ListType, item: Json): string {
  if (kind !== 'map') {
    if (item === null)
      return "associative list without keys has an element that's an explicit null";
    return Array.isArray(item)
      ? 'not supported: associative list with lists as elements'
      : "associative list without keys has an element that's a map type";
  }
  if (item === null) return 'associative list with keys may not have a null element';
  if (!isJsonObject(item)) return 'associative list with keys may not have non-map elements';
  const names = keys.map(({ name }) => JSON.stringify(name)).join(' ');
  return `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`;
}

/** Groups items by path element, in order of first appearance. Skips items that have none. */
export function groupItems(type: ListType, list: readonly Json[]): Map<string, [Json, ...Json[]]> {
  const groups = new Map<string, [Json, ...Json[]]>();
  for (const item of list) {
    const element = tryItemElement(type, item);
    if (element === undefined) continue;
    const group = groups.get(element);
    if (group === undefined) groups.set(element, [item]);
    else group.push(item);
  }
  return groups;
}
