// Typed accessors for the fields of API objects. An unset field reads as its Go zero value. So does
// a field of the wrong type: decoding has already rejected it, and strategies never have to throw.
import { ownValue, setKey, equalJson } from './json/json.ts';
import { stringOrEmpty, type Json, type JsonObject, isJsonObject } from './kube-object.ts';
import { differsOnlyByRounding } from './quantity.ts';

type Parent = JsonObject | undefined;
/** Further keys of a nested field, as in `getString(pod, 'metadata', 'name')`. */
type Path = readonly string[];

const noObjects: readonly JsonObject[] = [];
const noStrings: readonly string[] = [];
const noEntries: Readonly<Record<string, string>> = {};

/** Whether an accessor returned this list or map for an unset field, which is nil in Go. */
export const isNil = (value: unknown): boolean =>
  value === noObjects || value === noStrings || value === noEntries;

export function valueAt(parent: Json | undefined, path: readonly string[]): Json | undefined {
  let value = parent;
  for (const key of path) {
    if (!isJsonObject(value)) return undefined;
    value = value[key];
  }
  return value;
}

/** Skips the path traversal in the common case of a single key. */
const read = (parent: Parent, key: string, path: readonly string[]): Json | undefined =>
  path.length === 0 ? parent?.[key] : valueAt(parent?.[key], path);

export const getString = (parent: Json | undefined, key: string, ...path: Path): string =>
  isJsonObject(parent) ? stringOrEmpty(read(parent, key, path)) : '';

export function getOptionalString(parent: Parent, key: string, ...path: Path): string | undefined {
  const value = read(parent, key, path);
  return typeof value === 'string' ? value : undefined;
}

/**
 * An int64 beyond the safe integer range loses precision, so compare the result but do not store
 * it.
 */
export function getOptionalInt(parent: Parent, key: string, ...path: Path): number | undefined {
  const value = read(parent, key, path);
  if (typeof value === 'number') return value;
  return typeof value === 'bigint' ? Number(value) : undefined;
}

export const getInt = (parent: Parent, key: string, ...path: Path): number =>
  getOptionalInt(parent, key, ...path) ?? 0;

export function getOptionalBool(parent: Parent, key: string, ...path: Path): boolean | undefined {
  const value = read(parent, key, path);
  return typeof value === 'boolean' ? value : undefined;
}

export const getBool = (parent: Parent, key: string, ...path: Path): boolean =>
  read(parent, key, path) === true;

export function getObject(parent: Parent, key: string, ...path: Path): JsonObject | undefined {
  const value = read(parent, key, path);
  return isJsonObject(value) ? value : undefined;
}

/**
 * Returns the original array if all its items are objects, so callers must copy it before mutating
 * it. Other items read as `{}`.
 */
export function getObjects(parent: Parent, key: string, ...path: Path): readonly JsonObject[] {
  const value = read(parent, key, path);
  if (!Array.isArray(value)) return noObjects;
  if (value.every(isJsonObject)) return value;
  return value.map((item) => (isJsonObject(item) ? item : {}));
}

export function getStrings(parent: Parent, key: string, ...path: Path): readonly string[] {
  const value = read(parent, key, path);
  if (!Array.isArray(value)) return noStrings;
  return value.every((item) => typeof item === 'string') ? value : value.map(stringOrEmpty);
}

/** Copies a list for an error's value. An unset list becomes null, as Go prints it. */
export const listOrNull = (list: readonly Json[]): Json => (isNil(list) ? null : [...list]);

/** Reads a map of strings, such as labels, annotations, a selector or ConfigMap data. */
export const getStringMap = (
  parent: Parent,
  key: string,
  ...path: Path
): Readonly<Record<string, string>> => asStringMap(read(parent, key, path));

export function asStringMap(value: Json | undefined): Readonly<Record<string, string>> {
  if (!isJsonObject(value)) return noEntries;
  for (const key in value) if (typeof value[key] !== 'string') return pickStrings(value);
  return value as Record<string, string>; // Safe because the loop checked every value.
}

function pickStrings(value: JsonObject): Record<string, string> {
  const result: Record<string, string> = {};
  for (const [key, inner] of Object.entries(value))
    if (typeof inner === 'string') setKey(result, key, inner);
  return result;
}

export const isSet = (parent: Parent, key: string, ...path: Path): boolean =>
  (read(parent, key, path) ?? null) !== null;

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

/** Unlike `isZero`, returns true for an empty object and false for 0. */
export const isEmpty = (value: Json | undefined): boolean =>
  value === '' || isNilOrEmptyCollection(value);

export function getOrCreateObject(parent: JsonObject, key: string): JsonObject {
  const current = parent[key];
  if (isJsonObject(current)) return current;
  const created: JsonObject = {};
  parent[key] = created;
  return created;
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
export function withFieldsFrom(
  object: Parent,
  source: Parent,
  ...paths: readonly string[]
): JsonObject {
  const copy: JsonObject = { ...object };
  for (const path of paths) {
    const [key = '', ...rest] = path.split('.');
    if (rest.length === 0) copyField(copy, source, key);
    else {
      const inner = withFieldsFrom(getObject(copy, key), getObject(source, key), rest.join('.'));
      if (isSet(copy, key) || !isEmpty(inner)) copy[key] = inner;
    }
  }
  return copy;
}

/**
 * Compares like apimachinery's `Semantic.DeepEqual`: unset, null and empty collections are equal,
 * and key order is ignored.
 */
export function semanticDeepEqual(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (isNilOrEmptyCollection(a) && isNilOrEmptyCollection(b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, index) => semanticDeepEqual(item, b[index]));
  }
  return isJsonObject(a) && isJsonObject(b) && objectsEqual(a, b, fieldsEqual);
}

/**
 * Like `semanticDeepEqual`, for values that have been decoded. Decoding drops an empty map and adds
 * a struct that Go holds by value, so a `{}` on only one side is a pointer that was set or cleared.
 */
export const decodedEqual = (a: Json | undefined, b: Json | undefined): boolean =>
  equalJson(a, b) || (semanticDeepEqual(a, b) && haveSameStructs(a, b));

function haveSameStructs(a: Json | undefined, b: Json | undefined): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.every((item, index) => haveSameStructs(item, b[index]));
  if (!isJsonObject(a) || !isJsonObject(b)) return isJsonObject(a) === isJsonObject(b);
  return Object.keys({ ...a, ...b }).every((key) =>
    haveSameStructs(ownValue(a, key), ownValue(b, key)),
  );
}

type Comparator = (a: Json | undefined, b: Json | undefined, name: string) => boolean;

/** Fields that hold a ResourceList. Strings in other fields may only look like quantities. */
const resourceListFields = new Set(['limits', 'requests', 'overhead']);

/**
 * Returns the comparator for the entries of the named field. Quantities in a ResourceList are equal
 * if they differ only in how an earlier frontdesk version rounded them.
 */
export const comparatorForField = (name: string): Comparator =>
  resourceListFields.has(name) ? quantitiesEqual : fieldsEqual;

const fieldsEqual: Comparator = (a, b, name) =>
  a !== b && isJsonObject(a) && isJsonObject(b)
    ? objectsEqual(a, b, comparatorForField(name))
    : semanticDeepEqual(a, b);

export const quantitiesEqual = (a: Json | undefined, b: Json | undefined): boolean =>
  semanticDeepEqual(a, b) ||
  (typeof a === 'string' && typeof b === 'string' && differsOnlyByRounding(a, b));

function objectsEqual(a: JsonObject, b: JsonObject, isSame: Comparator): boolean {
  for (const key in a) if (!isSame(a[key], ownValue(b, key), key)) return false;
  for (const key in b) if (!Object.hasOwn(a, key) && !isNilOrEmptyCollection(b[key])) return false;
  return true;
}

const isNilOrEmptyCollection = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  (Array.isArray(value) && value.length === 0) ||
  (isJsonObject(value) && Object.keys(value).length === 0);
