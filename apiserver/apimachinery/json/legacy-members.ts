// Before 0.9.0, a custom resource was stored with its keys in any order and without Go's escapes. A
// top-level member in that form, such as `spec`, is a legacy member. It keeps its bytes until its
// value changes, because an operator that hashes them would start a rollout after an upgrade.
import { decodeUtf8 } from '../../../runtime/utf8.js';
import type { Json, JsonObject } from '../kube-object.js';
import { compareUtf8 } from '../utf8-compare.js';
import { goJson, sortedKeys } from './go-json.js';
import { equalJson, ownValue, setKey, stringifyJson } from './json.js';
import { skipString, skipValue } from './metadata-offsets.js';
import { decodeStringLiteral } from './util.js';
import {
  ampersand,
  backslash,
  closeBrace,
  colon,
  greaterThan,
  lessThan,
  openBrace,
  quote,
} from './char-codes.js';

const legacyMembers = new WeakMap<JsonObject, ReadonlySet<string>>();

/** Records the legacy members of `object`, which was parsed from `json`. */
export function markLegacyMembers(object: JsonObject, json: Uint8Array): void {
  let names: Set<string> | undefined;
  for (let at = 1; json[at] === quote;) {
    const name = readKey(json, at);
    const start = skipString(json, at) + 1;
    const end = skipValue(json, start);
    if (name !== 'metadata' && !isGoJson(json, start, end)) (names ??= new Set()).add(name);
    at = end + 1;
  }
  if (names !== undefined) legacyMembers.set(object, names);
}

/** Gives a copy or a conversion of an object the legacy members of the original. */
export function inheritLegacyMembers(copy: JsonObject, original: JsonObject): void {
  const names = legacyMembers.get(original);
  if (names !== undefined) legacyMembers.set(copy, names);
}

/** Carries over the legacy members that an update does not change, with their order of keys. */
export function keepLegacyMembers(updated: JsonObject, old: JsonObject): void {
  const names = legacyMembers.get(old);
  if (names === undefined) return;
  const kept = new Set<string>();
  for (const name of names) {
    const value = ownValue(old, name);
    if (value === undefined || !equalJson(ownValue(updated, name), value)) continue;
    setKey(updated, name, value);
    kept.add(name);
  }
  legacyMembers.set(updated, kept);
}

/**
 * Prints each top-level member as `"name":value`, sorted by name, except for those that `omitted`
 * has. A legacy member is printed as earlier releases printed it, and any other by `print`.
 */
export function printMembers(
  object: JsonObject,
  print: (value: Json) => string,
  omitted: JsonObject = {},
): string[] {
  const names = legacyMembers.get(object);
  const members: string[] = [];
  for (const name of sortedKeys(object)) {
    const value = object[name];
    if (value === undefined || Object.hasOwn(omitted, name)) continue;
    const text = names?.has(name) === true ? stringifyJson(value) : print(value);
    members.push(`${goJson(name)}:${text}`);
  }
  return members;
}

/** Returns true if a value has sorted keys and Go's escapes. Parsing it would lose both. */
function isGoJson(json: Uint8Array, start: number, end: number): boolean {
  /** The offset of the latest key of each open object. */
  const latestKeys: (number | undefined)[] = [];
  for (let at = start; at < end; at++) {
    const byte = json[at];
    if (byte === openBrace) latestKeys.push(undefined);
    if (byte === closeBrace) latestKeys.pop();
    if (byte !== quote) continue;

    const stringStart = at++;
    for (; at < end && json[at] !== quote; at += json[at] === backslash ? 2 : 1)
      if (needsGoEscape(json, at)) return false;
    if (json[at + 1] !== colon) continue;
    const previous = latestKeys.pop();
    if (previous !== undefined && !areKeysInOrder(json, previous, stringStart)) return false;
    latestKeys.push(stringStart);
  }
  return true;
}

function needsGoEscape(json: Uint8Array, at: number): boolean {
  const byte = json[at];
  if (byte === lessThan || byte === greaterThan || byte === ampersand) return true;
  // These are U+2028 and U+2029 in UTF-8.
  return byte === 0xe2 && json[at + 1] === 0x80 && (json[at + 2] === 0xa8 || json[at + 2] === 0xa9);
}

/** Takes the offsets of two keys, and decodes them only if it meets an escape. */
function areKeysInOrder(json: Uint8Array, first: number, second: number): boolean {
  for (let index = 1; ; index++) {
    const left = json[first + index] ?? quote;
    const right = json[second + index] ?? quote;
    if (left === quote || right === quote) return left === quote;
    if (left === backslash || right === backslash)
      return compareUtf8(readKey(json, first), readKey(json, second)) < 0;
    if (left !== right) return left < right;
  }
}

const readKey = (json: Uint8Array, start: number): string =>
  decodeStringLiteral(decodeUtf8(json.subarray(start, skipString(json, start)))) ?? '';
