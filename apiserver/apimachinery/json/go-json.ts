// Prints JSON with the bytes of Go's encoding/json. Go controllers compare or hash embedded JSON
// without parsing it, so the order of keys and the choice of escapes matter to them.
import type { Json, JsonObject } from '../kube-object.ts';
import { compareUtf8, isInByteOrder } from '../utf8-compare.ts';

/** Prints a value as Go prints maps: with sorted keys, and with `<`, `>` and `&` escaped. */
export const goJson = (value: Json): string => print(value, sortedKeys);

/**
 * Prints the content of a RawExtension, such as a ControllerRevision's `data`, as a Go client has
 * sent it: with Go's escapes, and with the keys in their order.
 */
export const goRawJson = (value: Json): string => print(value, originalKeys);

/** Prints each member that `omitted` does not have as `"name":value`, sorted by name. */
export function printMembers(
  object: JsonObject,
  printValue: (value: Json) => string,
  omitted: JsonObject,
): string[] {
  const members: string[] = [];
  for (const name of sortedKeys(object)) {
    const value = object[name];
    if (value !== undefined && !Object.hasOwn(omitted, name))
      members.push(`${printString(name)}:${printValue(value)}`);
  }
  return members;
}

export function sortedKeys(object: JsonObject): string[] {
  const keys = Object.keys(object);
  return isInByteOrder(keys) ? keys : keys.sort(compareUtf8);
}

/**
 * JavaScript moves integer keys to the front of an object, so their order is lost. Such an object
 * was a map in Go and not a struct, and was therefore sorted.
 */
function originalKeys(object: JsonObject): string[] {
  const keys = Object.keys(object);
  return /^\d+$/.test(keys[0] ?? '') ? keys.sort(compareUtf8) : keys;
}

function print(value: Json, keysOf: (object: JsonObject) => string[]): string {
  if (typeof value === 'string') return printString(value);
  if (typeof value === 'bigint') return value.toString();
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  let text = '';
  if (Array.isArray(value)) {
    for (const item of value) text += (text === '' ? '' : ',') + print(item, keysOf);
    return `[${text}]`;
  }
  for (const key of keysOf(value)) {
    const member = value[key];
    if (member === undefined) continue;
    text += `${text === '' ? '' : ','}${printString(key)}:${print(member, keysOf)}`;
  }
  return `{${text}}`;
}

/** Matches strings that need no escaping, which includes most keys and names. */
const needsNoEscaping = /^[\w ./:-]*$/;

const htmlEscapes = [
  ['<', '\\u003c'],
  ['>', '\\u003e'],
  ['&', '\\u0026'],
  ['\u2028', '\\u2028'],
  ['\u2029', '\\u2029'],
] as const;

function printString(text: string): string {
  if (needsNoEscaping.test(text)) return `"${text}"`;
  let quoted = JSON.stringify(text);
  for (const [character, escape] of htmlEscapes)
    if (text.includes(character)) quoted = quoted.replaceAll(character, escape);
  return quoted;
}
