// Parses and canonicalizes quantities and ResourceLists (`limits`, `requests`, `capacity`, `hard`).
// Parsed quantities are cached, because clusters use few distinct values (`100m`, `1Gi`).
import { setKey } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import {
  formatQuantity,
  roundToMilli,
  parseQuantity,
  type Quantity,
} from '../../apimachinery/quantity.ts';
import { throwIfTooManyItems } from './defaults.ts';

interface ParsedQuantity {
  readonly quantity: Quantity;
  readonly canonicalQuantity: string;
  /** The canonical form within a ResourceList, which is rounded to milli precision. */
  readonly rounded: string;
}

const cache = new Map<string, ParsedQuantity>();
const maxCacheEntries = 4096;

function parseCached(value: Json | undefined): ParsedQuantity | undefined {
  if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'bigint')
    return undefined;
  const text = String(value);
  const cached = cache.get(text);
  if (cached !== undefined) return cached;
  const quantity = parseQuantity(text);
  if (quantity === undefined) return undefined;
  const rounded = formatQuantity(roundToMilli(quantity));
  const entry = { quantity, canonicalQuantity: formatQuantity(quantity), rounded };
  if (cache.size < maxCacheEntries) cache.set(text, entry);
  return entry;
}

/** Returns undefined if the value is not a quantity. Decoding reports that error. */
export const asQuantity = (value: Json | undefined): Quantity | undefined =>
  parseCached(value)?.quantity;

export const isNegative = (quantity: Quantity): boolean => quantity.nano < 0n;

/** A defaulter that rewrites a quantity in canonical form, for example `1000m` to `1`. */
export const canonicalQuantity = (value: Json | undefined): Json | undefined =>
  parseCached(value)?.canonicalQuantity ?? value;

/**
 * Limits the entries of a ResourceList. A request body can hold three times as many, and about a
 * dozen validators visit each entry.
 */
const maxResourceListEntries = 50_000;

/**
 * Canonicalizes every quantity of a ResourceList in place.
 * @throws ApiError (413) if the list has too many entries.
 */
export function canonicalResourceList(list: Json | undefined): Json | undefined {
  if (!isJsonObject(list)) return list;
  const names = Object.keys(list);
  throwIfTooManyItems(names.length, maxResourceListEntries);
  for (const name of names) {
    const value = list[name];
    const rounded = parseCached(value)?.rounded ?? value;
    if (rounded !== value) list[name] = rounded;
  }
  return list;
}

export function addMissingResources(list: JsonObject, other: JsonObject = {}): JsonObject {
  for (const [name, value] of Object.entries(other))
    if (value !== undefined && !Object.hasOwn(list, name)) setKey(list, name, value);
  return list;
}

/** Returns the entries of a ResourceList that are valid quantities, in order. */
export function quantityEntries(list: JsonObject | undefined): [name: string, value: Quantity][] {
  const entries: [string, Quantity][] = [];
  for (const name in list) {
    const quantity = asQuantity(list[name]);
    if (quantity !== undefined) entries.push([name, quantity]);
  }
  return entries;
}
