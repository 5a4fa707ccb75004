// Typed accessors for the fields of API objects. An unset field reads as its Go zero value. So does
// a field of the wrong type: decoding has already rejected it, and strategies never have to throw.
import { ownValue, setKey } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { isJsonObject } from '../../apimachinery/kube-object.js';
import { isRoundedAnew } from '../../apimachinery/quantity.js';

type Parent = JsonObject | undefined;
/** Further keys of a nested field, as in `getString(pod, 'metadata', 'name')`. */
type Path = readonly string[];

const noObjects: readonly JsonObject[] = [];
const noTexts: readonly string[] = [];
const noEntries: Readonly<Record<string, string>> = {};

export function valueAt(parent: Parent, path: readonly string[]): Json | undefined {
  let value: Json | undefined = parent;
  for (const key of path) value = isJsonObject(value) ? value[key] : undefined;
  return value;
}

/** Skips the path traversal in the common case of a single key. */
const read = (parent: Parent, key: string, below: readonly string[]): Json | undefined =>
  below.length === 0 ? parent?.[key] : valueAt(child(parent, key), below);

export const asText = (value: Json | undefined): string => (typeof value === 'string' ? value : '');
export const text = (parent: Parent, key: string, ...below: Path): string =>
  asText(read(parent, key, below));

export function optionalText(parent: Parent, key: string, ...below: Path): string | undefined {
  const value = read(parent, key, below);
  return typeof value === 'string' ? value : undefined;
}

/**
 * An int64 beyond the safe integer range loses precision, so compare the result but do not store
 * it.
 */
export function optionalInteger(parent: Parent, key: string, ...below: Path): number | undefined {
  const value = read(parent, key, below);
  if (typeof value === 'number') return value;
  return typeof value === 'bigint' ? Number(value) : undefined;
}

export const integer = (parent: Parent, key: string, ...below: Path): number =>
  optionalInteger(parent, key, ...below) ?? 0;

export function optionalFlag(parent: Parent, key: string, ...below: Path): boolean | undefined {
  const value = read(parent, key, below);
  return typeof value === 'boolean' ? value : undefined;
}

export const flag = (parent: Parent, key: string, ...below: Path): boolean =>
  read(parent, key, below) === true;

export function child(parent: Parent, key: string, ...below: Path): JsonObject | undefined {
  const value = read(parent, key, below);
  return isJsonObject(value) ? value : undefined;
}

/**
 * Returns the original array if all its items are objects, so callers must copy it before mutating
 * it. Other items read as `{}`.
 */
export function children(parent: Parent, key: string, ...below: Path): readonly JsonObject[] {
  const value = read(parent, key, below);
  if (!Array.isArray(value) || value.length === 0) return noObjects;
  if (value.every(isJsonObject)) return value;
  return value.map((item) => (isJsonObject(item) ? item : {}));
}

export function texts(parent: Parent, key: string, ...below: Path): readonly string[] {
  const value = read(parent, key, below);
  if (!Array.isArray(value) || value.length === 0) return noTexts;
  return value.every((item) => typeof item === 'string') ? value : value.map(asText);
}

/** Reads a map of strings, such as labels, annotations, a selector or ConfigMap data. */
export const textMap = (
  parent: Parent,
  key: string,
  ...below: Path
): Readonly<Record<string, string>> => textMapOf(read(parent, key, below));

export function textMapOf(value: Json | undefined): Readonly<Record<string, string>> {
  if (!isJsonObject(value)) return noEntries;
  for (const key of Object.keys(value)) {
    if (typeof value[key] !== 'string') return onlyTexts(value);
  }
  return value as Record<string, string>; // Safe because the loop checked every value.
}

function onlyTexts(value: JsonObject): Record<string, string> {
  const kept: Record<string, string> = {};
  for (const [key, inner] of Object.entries(value))
    if (typeof inner === 'string') setKey(kept, key, inner);
  return kept;
}

export const isSet = (parent: Parent, key: string, ...below: Path): boolean =>
  (read(parent, key, below) ?? null) !== null;

/**
 * Returns true for values that a non-pointer Go field cannot distinguish from unset: '', 0 and an
 * empty list.
 */
export const isZero = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  value === 0 ||
  (Array.isArray(value) && value.length === 0);

export const isEmpty = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (Array.isArray(value) && value.length === 0) ||
  (isJsonObject(value) && Object.keys(value).length === 0);

export function ensure(parent: JsonObject, key: string): JsonObject {
  const current = parent[key];
  if (isJsonObject(current)) return current;
  const made: JsonObject = {};
  parent[key] = made;
  return made;
}

/** Copies a field from `source`, or deletes it from `target` if `source` does not have it. */
export function copyField(target: JsonObject, source: Parent, key: string): void {
  const value = source?.[key];
  if (value === undefined) Reflect.deleteProperty(target, key);
  else target[key] = value;
}

/**
 * Returns a copy of `object` with the fields at these paths (such as `resources.requests.storage`)
 * taken from `source`. Fields that `source` does not have are removed.
 */
export function withFieldsOf(
  object: Parent,
  source: Parent,
  ...paths: readonly string[]
): JsonObject {
  const copy: JsonObject = { ...object };
  for (const path of paths) {
    const [key = '', ...rest] = path.split('.');
    if (rest.length === 0) copyField(copy, source, key);
    else {
      const inner = withFieldsOf(child(copy, key), child(source, key), rest.join('.'));
      if (isSet(copy, key) || !isEmpty(inner)) copy[key] = inner;
    }
  }
  return copy;
}

/**
 * Compares like apimachinery's `Semantic.DeepEqual`: unset, null and empty collections are equal,
 * and key order is ignored.
 */
export function sameMeaning(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (isHollow(a) && isHollow(b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, index) => sameMeaning(item, b[index]));
  }
  return isJsonObject(a) && isJsonObject(b) && sameMembers(a, b, sameField);
}

type Sameness = (a: Json | undefined, b: Json | undefined, name: string) => boolean;

/** Fields that hold a ResourceList. Strings in other fields may only look like quantities. */
const amountLists = new Set(['limits', 'requests', 'overhead']);

/**
 * Returns the comparator for the entries of the named field. Quantities in a ResourceList are equal
 * if they differ only in how an earlier frontdesk version rounded them.
 */
export const samenessIn = (name: string): Sameness =>
  amountLists.has(name) ? sameAmount : sameField;

const sameField: Sameness = (a, b, name) =>
  a !== b && isJsonObject(a) && isJsonObject(b)
    ? sameMembers(a, b, samenessIn(name))
    : sameMeaning(a, b);

export const sameAmount = (a: Json | undefined, b: Json | undefined): boolean =>
  sameMeaning(a, b) || (typeof a === 'string' && typeof b === 'string' && isRoundedAnew(a, b));

function sameMembers(a: JsonObject, b: JsonObject, isSame: Sameness): boolean {
  for (const key of Object.keys(a)) if (!isSame(a[key], ownValue(b, key), key)) return false;
  for (const key of Object.keys(b)) if (!Object.hasOwn(a, key) && !isHollow(b[key])) return false;
  return true;
}

const isHollow = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  (Array.isArray(value) && value.length === 0) ||
  (isJsonObject(value) && Object.keys(value).length === 0);
