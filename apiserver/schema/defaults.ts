// Applies schema defaults wherever the parent exists, as Go's defaulting does. Defaults apply to
// every list item, so `maxDefaultBytes` stops a small object from growing without bound.
import { encodeUtf8 } from '../../runtime/utf8.js';
import type { DefaultsSharing } from '../apimachinery/json/spliced-defaults.js';
import { cloneJson, ownValue, setKey, stringifyJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { freezeJson } from '../apimachinery/json/interned.js';
import type { Default, MapType, Type } from '../apimachinery/compiled-type.js';

/** The store's object size limit. An object with more defaults could not be written. */
export const maxDefaultBytes = 1.5 * 2 ** 20;

/** A slowly decaying maximum of the bytes that defaults recently added, by type. */
const addedBytesByType = new WeakMap<Type, number>();
const decayRate = 1 / 128;

/** Estimates how many bytes defaults will add to the next object of this type. */
export const addedBytesOf = (type: Type): number => addedBytesByType.get(type) ?? 0;

function recordAddedBytes(type: Type, bytes: number): void {
  const estimate = addedBytesOf(type);
  if (estimate !== bytes)
    addedBytesByType.set(type, Math.max(bytes, estimate - Math.ceil(estimate * decayRate)));
}

interface DefaultingState {
  isChanged: boolean;
  /** Negative if the limit was exceeded and the remaining defaults were skipped. */
  bytesLeft: number;
  readonly sharing: DefaultsSharing | undefined;
}

/**
 * Applies defaults in place and is idempotent. Returns whether the object changed and whether all
 * defaults fit. Pass `sharing` to avoid copying large defaults if the object will not be mutated.
 */
export function fillDefaults(
  object: JsonObject,
  type: Type,
  sharing?: DefaultsSharing,
): { readonly isChanged: boolean; readonly isComplete: boolean } {
  const state: DefaultingState = { isChanged: false, bytesLeft: maxDefaultBytes, sharing };
  fill(object, type, state);
  recordAddedBytes(type, maxDefaultBytes - state.bytesLeft);
  return { isChanged: state.isChanged, isComplete: state.bytesLeft >= 0 };
}

function fill(value: Json, type: Type, state: DefaultingState): void {
  // The serializer must descend into every ancestor of a default that it splices in.
  const splicedDefaults = state.sharing === 'shared' ? undefined : state.sharing;
  const countBefore = splicedDefaults?.count;
  fillValue(value, type, state);
  if (splicedDefaults?.count !== countBefore && typeof value === 'object' && value !== null)
    splicedDefaults?.markAncestor(value);
}

function fillValue(value: Json, { map, list }: Type, state: DefaultingState): void {
  if (map !== undefined) {
    if (!isJsonObject(value)) return;
    if (map.isStruct) fillFields(value, map, state);
    else if (map.others !== undefined) fillEach(Object.values(value), map.others, state);
  } else if (list !== undefined && Array.isArray(value)) fillEach(value, list.item, state);
}

function fillEach(values: readonly (Json | undefined)[], type: Type, state: DefaultingState): void {
  for (const value of values) {
    if (state.bytesLeft < 0) return;
    if (value !== undefined) fill(value, type, state);
  }
}

function fillFields(object: JsonObject, map: MapType, state: DefaultingState): void {
  for (const [name, fieldDefault] of map.defaults) {
    if (ownValue(object, name) !== undefined) continue;
    state.bytesLeft -= fieldDefault.bytes;
    if (state.bytesLeft < 0) return;
    state.isChanged = true;
    const { sharing } = state;
    const json = sharing && getSerializedDefault(fieldDefault, map.withDefaultsBelow.get(name));
    if (json === undefined) setKey(object, name, cloneJson(fieldDefault.value));
    else if (sharing === 'shared') setKey(object, name, fieldDefault.value);
    else {
      setKey(object, name, null);
      sharing?.put(object, name, json);
    }
  }
  for (const name of candidateNames(object, map.withDefaultsBelow)) {
    const child = ownValue(object, name);
    const type = map.withDefaultsBelow.get(name);
    if (child !== undefined && type !== undefined) fill(child, type, state);
  }
}

/** Smaller defaults are cheap to copy and serialize. */
const maxCopiedBytes = 4096;
const serializedDefaults = new WeakMap<Default, Uint8Array | 'none'>();

/**
 * Returns the cached JSON of a large default, or undefined if it is small or has nested defaults to
 * apply. The latter rule keeps the cache no larger than the CRDs.
 */
function getSerializedDefault(
  fieldDefault: Default,
  type: Type | undefined,
): Uint8Array | undefined {
  if (fieldDefault.bytes <= maxCopiedBytes) return undefined;
  const json =
    serializedDefaults.get(fieldDefault) ?? serializeIfComplete(fieldDefault.value, type) ?? 'none';
  serializedDefaults.set(fieldDefault, json);
  return json === 'none' ? undefined : json;
}

function serializeIfComplete(value: Json, type: Type | undefined): Uint8Array | undefined {
  const copy = { value: cloneJson(value) };
  const state = { isChanged: false, bytesLeft: maxDefaultBytes, sharing: undefined };
  if (type !== undefined) fill(copy.value, type, state);
  if (state.isChanged) return undefined;
  if (typeof value === 'object' && value !== null) freezeJson(value);
  return encodeUtf8(stringifyJson(value));
}

/** Iterates over the smaller key set, because a schema may have thousands of absent fields. */
function candidateNames(object: JsonObject, types: ReadonlyMap<string, Type>): Iterable<string> {
  if (types.size < 8) return types.keys();
  const present = Object.keys(object);
  return present.length < types.size ? present : types.keys();
}
