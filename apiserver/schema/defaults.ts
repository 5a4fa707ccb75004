// Applies schema defaults wherever the parent exists, as Go's defaulting does. Defaults apply to
// every list item, so `maxDefaultBytes` stops a small object from growing without bound.
import type { InsteadOfCopies } from '../apimachinery/json/spliced-defaults.js';
import { cloneJson, ownValue, setKey, stringifyJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { freezeJson } from '../apimachinery/json/interned.js';
import type { Default, MapType, Type } from '../apimachinery/compiled-type.js';

/** The store's object size limit. An object with more defaults could not be written. */
export const defaultBytesMax = 1.5 * 2 ** 20;

/** A slowly decaying maximum of the bytes that defaults recently added, by type. */
const added = new WeakMap<Type, number>();
const forgottenPart = 1 / 128;

/** Estimates how many bytes defaults will add to the next object of this type. */
export const addedBytesOf = (type: Type): number => added.get(type) ?? 0;

function note(type: Type, bytes: number): void {
  const known = addedBytesOf(type);
  if (known !== bytes) added.set(type, Math.max(bytes, known - Math.ceil(known * forgottenPart)));
}

interface Filling {
  isChanged: boolean;
  /** Negative if the limit was exceeded and the remaining defaults were skipped. */
  bytesLeft: number;
  readonly instead: InsteadOfCopies | undefined;
}

/**
 * Applies defaults in place and is idempotent. Returns whether the object changed and whether all
 * defaults fit. Pass `sharing` to avoid copying large defaults if the object will not be mutated.
 */
export function fillDefaults(
  object: JsonObject,
  type: Type,
  instead?: InsteadOfCopies,
): { readonly isChanged: boolean; readonly isComplete: boolean } {
  const filling: Filling = { isChanged: false, bytesLeft: defaultBytesMax, instead };
  fill(object, type, filling);
  note(type, defaultBytesMax - filling.bytesLeft);
  return { isChanged: filling.isChanged, isComplete: filling.bytesLeft >= 0 };
}

function fill(value: Json, type: Type, filling: Filling): void {
  const gaps = filling.instead === 'shared' ? undefined : filling.instead;
  const gapsBefore = gaps?.count;
  fillValue(value, type, filling);
  if (gaps?.count !== gapsBefore && typeof value === 'object' && value !== null)
    gaps?.isBelow(value);
}

function fillValue(value: Json, { map, list }: Type, filling: Filling): void {
  if (map !== undefined) {
    if (!isJsonObject(value)) return;
    if (map.isStruct) fillMembers(value, map, filling);
    else if (map.others !== undefined) fillEach(Object.values(value), map.others, filling);
  } else if (list !== undefined && Array.isArray(value)) fillEach(value, list.item, filling);
}

function fillEach(values: readonly (Json | undefined)[], type: Type, filling: Filling): void {
  for (const value of values) {
    if (filling.bytesLeft < 0) return;
    if (value !== undefined) fill(value, type, filling);
  }
}

function fillMembers(object: JsonObject, map: MapType, filling: Filling): void {
  for (const [name, standard] of map.defaults) {
    if (ownValue(object, name) !== undefined) continue;
    filling.bytesLeft -= standard.bytes;
    if (filling.bytesLeft < 0) return;
    filling.isChanged = true;
    const { instead } = filling;
    const text = instead && textOf(standard, map.withDefaultsBelow.get(name));
    if (text === undefined) setKey(object, name, cloneJson(standard.value));
    else if (instead === 'shared') setKey(object, name, standard.value);
    else {
      setKey(object, name, null);
      instead?.put(object, name, text);
    }
  }
  for (const name of namesOfBoth(object, map.withDefaultsBelow)) {
    const child = ownValue(object, name);
    const type = map.withDefaultsBelow.get(name);
    if (child !== undefined && type !== undefined) fill(child, type, filling);
  }
}

/** Smaller defaults are cheap to copy and serialize. */
const copiedBytesMax = 4096;
const texts = new WeakMap<Default, Uint8Array | 'none'>();

/**
 * Returns the cached JSON of a large default, or undefined if it is small or has nested defaults to
 * apply. The latter rule keeps the cache no larger than the CRDs.
 */
function textOf(standard: Default, type: Type | undefined): Uint8Array | undefined {
  if (standard.bytes <= copiedBytesMax) return undefined;
  const text = texts.get(standard) ?? printWhole(standard.value, type) ?? 'none';
  texts.set(standard, text);
  return text === 'none' ? undefined : text;
}

function printWhole(value: Json, type: Type | undefined): Uint8Array | undefined {
  const copy = { value: cloneJson(value) };
  const filling = { isChanged: false, bytesLeft: defaultBytesMax, instead: undefined };
  if (type !== undefined) fill(copy.value, type, filling);
  if (filling.isChanged) return undefined;
  if (typeof value === 'object' && value !== null) freezeJson(value);
  return new TextEncoder().encode(stringifyJson(value));
}

/** Iterates over the smaller key set, because a schema may have thousands of absent fields. */
function namesOfBoth(object: JsonObject, types: ReadonlyMap<string, Type>): Iterable<string> {
  if (types.size < 8) return types.keys();
  const present = Object.keys(object);
  return present.length < types.size ? present : types.keys();
}
