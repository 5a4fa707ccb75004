// Parses and canonicalizes quantities and ResourceLists (`limits`, `requests`, `capacity`, `hard`).
// Parsed quantities are cached, because clusters use few distinct values (`100m`, `1Gi`).
import { setKey } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import {
  formatQuantity,
  inThousandths,
  parseQuantity,
  type Quantity,
} from '../../apimachinery/quantity.js';
import { refuseMany } from './defaults.js';

interface Known {
  readonly quantity: Quantity;
  readonly canonical: string;
  /** The canonical form within a ResourceList, which is rounded to milli precision. */
  readonly amount: string;
}

const known = new Map<string, Known>();
const knownMax = 4096;

function read(value: Json | undefined): Known | undefined {
  if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'bigint')
    return undefined;
  const text = String(value);
  const found = known.get(text);
  if (found !== undefined) return found;
  const quantity = parseQuantity(text);
  if (quantity === undefined) return undefined;
  const amount = formatQuantity(inThousandths(quantity));
  const entry = { quantity, canonical: formatQuantity(quantity), amount };
  if (known.size < knownMax) known.set(text, entry);
  return entry;
}

/** Returns undefined if the value is not a quantity. Decoding reports that error. */
export const quantityOf = (value: Json | undefined): Quantity | undefined => read(value)?.quantity;

export const isNegative = (quantity: Quantity): boolean => quantity.nano < 0n;

/** A defaulter that rewrites a quantity in canonical form, for example `1000m` to `1`. */
export const canonical = (value: Json | undefined): Json | undefined =>
  read(value)?.canonical ?? value;

/**
 * Limits the entries of a ResourceList. A request body can hold three times as many, and about a
 * dozen validators visit each entry.
 */
const amountsMax = 50_000;

/**
 * Canonicalizes every quantity of a ResourceList in place.
 * @throws ApiError (413) if the list has too many entries.
 */
export function canonicalAmounts(list: Json | undefined): Json | undefined {
  if (!isJsonObject(list)) return list;
  const names = Object.keys(list);
  refuseMany(names.length, amountsMax);
  for (const name of names) list[name] = read(list[name])?.amount ?? list[name];
  return list;
}

/** Adds the entries of `other` that `list` does not have. */
export function addMissing(list: JsonObject, other: JsonObject = {}): JsonObject {
  for (const [name, value] of Object.entries(other))
    if (value !== undefined && !Object.hasOwn(list, name)) setKey(list, name, value);
  return list;
}

/** Returns the entries of a ResourceList that are valid quantities, in order. */
export function quantities(list: JsonObject | undefined): [name: string, value: Quantity][] {
  const found: [string, Quantity][] = [];
  if (list === undefined) return found;
  for (const [name, value] of Object.entries(list)) {
    const quantity = quantityOf(value);
    if (quantity !== undefined) found.push([name, quantity]);
  }
  return found;
}
