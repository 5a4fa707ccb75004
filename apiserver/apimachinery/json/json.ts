// Lossless JSON parsing and serialization: integers beyond 2^53 are bigint, `__proto__` is an
// ordinary key, and nesting is bounded. parseJson uses JSON.parse whenever that is lossless.
//
// The traversals use `for...in`, in which V8 reads `object[key]` by position instead of looking the
// key up. That is twice as fast as a loop over Object.keys.
import { endOfString, setKey, JsonSyntaxError } from './util.ts';
import { JsonParser, type WholeFloat } from './parser.ts';
import type { Json, JsonObject } from '../kube-object.ts';
import { backslash, quote, space } from './char-codes.ts';

export { integerFromText, JsonSyntaxError, setKey } from './util.ts';
export type { WholeFloat } from './parser.ts';

/** Deeper documents are rejected. The limit is far above any manifest and far below the stack's. */
export const maxJsonDepth = 1000;

/** managedFields nest four levels deeper: metadata, managedFields, the entry and fieldsV1. */
export const maxManagedFieldsDepth = maxJsonDepth + 4;

/** Stored objects must stay readable, so their limit is higher than that of client input. */
const maxTrustedDepth = 2 * maxManagedFieldsDepth;

export interface ParseOptions {
  readonly maxDepth?: number;
  /** Called with the path of each of the first 1,000 duplicate keys. The last value wins. */
  readonly onDuplicate?: (path: string) => void;
  /** Receives the first 1,000 numbers like `45.0`, which the result cannot tell from integers. */
  readonly wholeFloats?: WholeFloat[];
}

/** Throws JsonSyntaxError. */
export function parseJson(text: string, options: ParseOptions = {}): Json {
  const { maxDepth = maxJsonDepth, onDuplicate, wholeFloats } = options;
  const needsParser =
    (text.includes('\\') && escapedSurrogate.test(text)) ||
    (maxDepth < maxTrustedDepth && hasManyBrackets(text) && isNestedTooDeeply(text, maxDepth));
  const value = needsParser ? undefined : parseNatively(text);
  if (value !== undefined) {
    const keys = countKeys(value, maxDepth);
    const isLossless = !Number.isNaN(keys) && !mayHideWholeFloats(text, value, options);
    // A duplicate leaves the result with fewer keys than the text, and only JsonParser reports it.
    if (isLossless && (onDuplicate === undefined || keys === maxKeysIn(text))) return value;
  }
  return new JsonParser(text, maxDepth, onDuplicate, wholeFloats).parse();
}

/** JSON.parse takes about 0.6 µs for each level of nesting, whereas JsonParser stops at the limit. */
const maxUnscannedBrackets = 64 * 1024;

/** Also counts the brackets in strings, which is several times as fast as finding the strings. */
function hasManyBrackets(text: string): boolean {
  if (text.length <= maxUnscannedBrackets) return false;
  let count = 0;
  for (const bracket of '[{')
    for (let at = text.indexOf(bracket); at >= 0; at = text.indexOf(bracket, at + 1))
      if (++count > maxUnscannedBrackets) return true;
  return false;
}

/** Counts brackets, so the text may be invalid or incomplete. */
export function isNestedTooDeeply(text: string, maxDepth = maxJsonDepth): boolean {
  let depth = 0;
  for (let at = 0; at < text.length && depth <= maxDepth; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at);
    else if (character === '[' || character === '{') depth++;
    else if (character === ']' || character === '}') depth--;
  }
  return depth > maxDepth;
}

/** JSON.parse keeps a lone surrogate, which Go replaces. */
const escapedSurrogate = /\\u[dD][89a-fA-F]/;
/** The end of the number is part of the pattern, so that versions and UIDs rarely match. */
const float = /\d(?:\.\d+|[eE][+-]?\d+)\s*(?:[,\]}]|$)/;

/** Returns undefined for a syntax error, for which JsonParser has Go's message. */
function parseNatively(text: string): Json | undefined {
  try {
    // Safe because JSON.parse returns only JSON values.
    return JSON.parse(text) as Json;
  } catch {
    return undefined;
  }
}

/**
 * Counts the keys at every depth. Returns NaN if the value is nested too deeply or has a number
 * that JsonParser would read differently.
 */
function countKeys(value: Json | undefined, depthLeft: number): number {
  if (typeof value === 'number')
    return Math.abs(value) > Number.MAX_SAFE_INTEGER || Object.is(value, -0) ? NaN : 0;
  if (typeof value !== 'object' || value === null) return 0;
  if (depthLeft === 0) return NaN;
  let count = 0;
  if (Array.isArray(value)) for (const item of value) count += countKeys(item, depthLeft - 1);
  else for (const key in value) count += 1 + countKeys(value[key], depthLeft - 1);
  return count;
}

/**
 * The largest bodies, ConfigMaps and Secrets, have no number, so their text is not searched. In
 * exchange, the rare body with a float is parsed twice.
 */
function mayHideWholeFloats(text: string, value: Json, { wholeFloats }: ParseOptions): boolean {
  if (wholeFloats === undefined) return false;
  return hasNumber(value) && float.test(text);
}

function hasNumber(value: Json | undefined): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'number';
  if (Array.isArray(value)) return value.some(hasNumber);
  for (const key in value) if (hasNumber(value[key])) return true;
  return false;
}

/**
 * Returns an upper bound on the keys in valid JSON, which is usually exact: the colons that follow
 * whitespace or an unescaped quote.
 */
function maxKeysIn(text: string): number {
  let count = 0;
  for (let colon = text.indexOf(':'); colon >= 0; colon = text.indexOf(':', colon + 1)) {
    const before = text.charCodeAt(colon - 1);
    if (before <= space) count++;
    else if (before !== quote) continue;
    else if (text.charCodeAt(colon - 2) !== backslash || text.charCodeAt(colon - 3) === backslash)
      count++;
  }
  return count;
}

/** Parses JSON that this server serialized, including managedFields. */
export const parseTrustedJson = (text: string): Json =>
  parseJson(text, { maxDepth: maxTrustedDepth });

/**
 * Writes JSON with `indent` spaces per level, or compact JSON by default. Undefined fields are left
 * out, and a bigint is written exactly.
 */
export function stringifyJson(value: Json | object, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    // Safe because callers pass plain data, whose type may merely be an interface or read-only.
    const json = value as Json;
    return indent ? writeExact(json, '\n', ' '.repeat(indent)) : writeExact(json, '', '');
  }
}

/** Handles the few documents that hold a bigint, which JSON.stringify rejects. */
function writeExact(value: Json, newline: string, step: string): string {
  if (typeof value === 'bigint') return value.toString();
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = newline + step;
  const enclose = (open: string, parts: readonly string[], close: string): string =>
    parts.length === 0 ? open + close : open + inner + parts.join(`,${inner}`) + newline + close;
  if (Array.isArray(value)) {
    const items = value.map((item) => writeExact(item, inner, step));
    return enclose('[', items, ']');
  }
  const colon = step === '' ? ':' : ': ';
  const fields: string[] = [];
  for (const [key, field] of Object.entries(value))
    if (field !== undefined)
      fields.push(JSON.stringify(key) + colon + writeExact(field, inner, step));
  return enclose('{', fields, '}');
}

/** A deep copy that shares nothing. Undefined fields are dropped. */
export function cloneJson<T extends Json>(value: T): T;
export function cloneJson(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => cloneJson(item));
  const copy: JsonObject = {};
  for (const key in value) {
    const field = value[key];
    if (field !== undefined)
      setKey(copy, key, typeof field === 'object' ? cloneJson(field) : field);
  }
  return copy;
}

/**
 * Converts a JavaScript value to a JSON copy as JSON.stringify would: dates become strings and
 * undefined properties are omitted.
 * @throws JsonSyntaxError if the value is circular or nested too deeply.
 */
export function toJson(value: unknown, depth = 0): Json {
  if (typeof value === 'number') return Number.isFinite(value) ? value : null;
  if (typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint')
    return value;
  if (typeof value !== 'object' || value === null) return null;
  if (depth > maxJsonDepth) throw new JsonSyntaxError('exceeded max depth', 0);
  if ('toJSON' in value && typeof value.toJSON === 'function')
    return toJson(Reflect.apply(value.toJSON, value, []), depth + 1);
  if (Array.isArray(value)) return value.map((item) => toJson(item, depth + 1));
  const copy: JsonObject = {};
  for (const key of Object.keys(value)) {
    const member: unknown = Reflect.get(value, key);
    if (member !== undefined && typeof member !== 'function')
      setKey(copy, key, toJson(member, depth + 1));
  }
  return copy;
}

/** Compares deeply, ignoring key order. An undefined field equals an absent one, and 1n equals 1. */
export function equalJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return isSameNumber(a, b);
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, index) => equalJson(item, b[index]));
  }
  // Every field of `a` is checked against `b`, so equal counts mean that `b` has no other field.
  let unmatched = 0;
  for (const key in a) {
    const field = a[key];
    if (field === undefined) continue;
    // Other inherited properties are functions, which equal no JSON value.
    const other = key === '__proto__' ? ownValue(b, key) : b[key];
    if (field !== other && !equalJson(field, other)) return false;
    unmatched--;
  }
  for (const key in b) if (b[key] !== undefined) unmatched++;
  return unmatched === 0;
}

const isSameNumber = (a: Json | undefined, b: Json | undefined): boolean =>
  (typeof a === 'bigint' && typeof b === 'number' && Number.isInteger(b) && BigInt(b) === a) ||
  (typeof b === 'bigint' && typeof a === 'number' && isSameNumber(b, a));

/** Reads an own property. Use it for keys from clients, such as `constructor` or `__proto__`. */
export const ownValue = <Value>(
  object: Readonly<Record<string, Value>>,
  key: string,
): Value | undefined => (Object.hasOwn(object, key) ? object[key] : undefined);
