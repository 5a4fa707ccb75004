// Applies schema defaults wherever the parent exists, as Go's defaulting does. Defaults apply to
// every list item, so each caller limits the bytes that they may add.
import { cloneJson, ownValue, setKey } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import type { Default, ListType, MapType, Type } from '../apimachinery/compiled-type.ts';

/** The store's object size limit. An object with more defaults could not be written. */
export const maxDefaultBytes = 1.5 * 2 ** 20;

/** Any object may gain this many bytes of defaults without being treated as a large one. */
export const smallDefaultBytes = 16 * 1024;

interface DefaultingState {
  addedBytes: number;
  readonly maxBytes: number;
  /** The number of defaults that did not fit. A smaller one after them may still fit. */
  omittedCount: number;
}

/** Bounds the work on a long list whose items each lack many defaults. */
const maxOmitted = 10_000;

/** Applies the defaults that fit into `maxBytes`, in place. It is idempotent. */
export function fillDefaults(
  object: JsonObject,
  type: Type,
  maxBytes: number,
): { readonly addedBytes: number; readonly isComplete: boolean } {
  const state: DefaultingState = { addedBytes: 0, maxBytes, omittedCount: 0 };
  fill(object, type, state);
  return { addedBytes: state.addedBytes, isComplete: state.omittedCount === 0 };
}

function fill(value: Json, { map, list }: Type, state: DefaultingState): void {
  if (list !== undefined && Array.isArray(value)) fillItems(value, list, state);
  else if (map !== undefined && isJsonObject(value)) {
    if (map.isStruct) fillFields(value, map, state);
    else fillValues(value, map, state);
  }
}

/** Counts the default against the limit, and returns whether it fits. */
function reserve({ bytes }: Default, state: DefaultingState): boolean {
  const fits = state.addedBytes + bytes <= state.maxBytes;
  if (fits) state.addedBytes += bytes;
  else state.omittedCount++;
  return fits;
}

function fillItems(items: Json[], { item, nullDefault }: ListType, state: DefaultingState): void {
  for (let index = 0; index < items.length && state.omittedCount < maxOmitted; index++) {
    if (items[index] === null && nullDefault && reserve(nullDefault, state))
      items[index] = cloneJson(nullDefault.value);
    fill(items[index] ?? null, item, state);
  }
}

function fillValues(object: JsonObject, map: MapType, state: DefaultingState): void {
  const { valueType, nullDefault } = map;
  if (valueType === undefined) return;
  for (const key of Object.keys(object)) {
    if (state.omittedCount >= maxOmitted) return;
    if (object[key] === null && nullDefault && reserve(nullDefault, state))
      setKey(object, key, cloneJson(nullDefault.value));
    fill(object[key] ?? null, valueType, state);
  }
}

function fillFields(object: JsonObject, map: MapType, state: DefaultingState): void {
  for (const [name, fieldDefault] of map.defaults) {
    if (ownValue(object, name) !== undefined) continue;
    if (reserve(fieldDefault, state)) setKey(object, name, cloneJson(fieldDefault.value));
    else if (state.omittedCount >= maxOmitted) return;
  }
  for (const name of candidateNames(object, map.withDefaultsBelow)) {
    const child = ownValue(object, name);
    const type = map.withDefaultsBelow.get(name);
    if (child !== undefined && type !== undefined) fill(child, type, state);
  }
}

/** Iterates over the smaller key set, because a schema may have thousands of absent fields. */
function candidateNames(object: JsonObject, types: ReadonlyMap<string, Type>): Iterable<string> {
  if (types.size < 8) return types.keys();
  const present = Object.keys(object);
  return present.length < types.size ? present : types.keys();
}
