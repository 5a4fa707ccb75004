// JSON Pointer (RFC 6901) as kube-apiserver's JSON Patch library interprets it: text before the
// first `/` is ignored, negative array indexes count from the end, and a missing property is not an
// error.
import { ownValue, setKey } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';

export type Container = JsonObject | Json[];

/** A pointer's last segment, and the container in which to look it up. */
export interface PointerLocation {
  readonly container: Container;
  readonly key: string;
}

/** An operation that cannot be applied. `applyJsonPatch` converts it to a 422 error. */
export class PointerError extends Error {}

/** Resolves a pointer. Returns undefined if an intermediate value is missing or not a container. */
export function findLocation(document: Container, pointer: string): PointerLocation | undefined {
  let from = pointer.indexOf('/') + 1;
  if (from === 0) return undefined;
  let container = document;
  // Scans one segment at a time, because a pointer with a million segments may fail at the first.
  for (let to = pointer.indexOf('/', from); to >= 0; to = pointer.indexOf('/', from)) {
    const next = tryRead(container, unescapeSegment(pointer.slice(from, to)));
    if (typeof next !== 'object' || next === null) return undefined;
    container = next;
    from = to + 1;
  }
  return { container, key: unescapeSegment(pointer.slice(from)) };
}

export const unescapeSegment = (segment: string): string =>
  segment.replaceAll('~1', '/').replaceAll('~0', '~');

function tryRead(container: Container, key: string): Json | undefined {
  if (!Array.isArray(container)) return ownValue(container, key);
  const index = parseIndex(key);
  return index === undefined ? undefined : container.at(index);
}

/**
 * Returns undefined for a missing object property.
 * @throws PointerError if an array index is out of range.
 */
export function read({ container, key }: PointerLocation): Json | undefined {
  if (isJsonObject(container)) return ownValue(container, key);
  return container[existingIndex(container, key)];
}

export function insert({ container, key }: PointerLocation, value: Json): void {
  if (isJsonObject(container)) setKey(container, key, value);
  else if (key === '-') container.push(value);
  else container.splice(boundedIndex(key, container.length + 1), 0, value);
}

export function overwrite({ container, key }: PointerLocation, value: Json): void {
  if (isJsonObject(container)) setKey(container, key, value);
  else container[existingIndex(container, key)] = value;
}

export function remove({ container, key }: PointerLocation): void {
  if (!isJsonObject(container)) {
    container.splice(existingIndex(container, key), 1);
    return;
  }
  if (ownValue(container, key) === undefined)
    throw new PointerError(`Unable to remove nonexistent key: ${key}: missing value`);
  Reflect.deleteProperty(container, key);
}

const existingIndex = (array: readonly Json[], key: string): number =>
  boundedIndex(key, array.length);

function boundedIndex(key: string, length: number): number {
  const index = parseIndex(key);
  if (index === undefined) throw new PointerError(`value was not a proper array index: '${key}'`);
  if (index >= length || index < -length)
    throw new PointerError(`Unable to access invalid index: ${index}: invalid index referenced`);
  return index < 0 ? index + length : index;
}

const parseIndex = (key: string): number | undefined =>
  /^[+-]?\d{1,15}$/.test(key) ? Number(key) : undefined;
