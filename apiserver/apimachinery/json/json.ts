// Lossless JSON parsing and serialization: integers beyond 2^53 are bigint, `__proto__` is an
// ordinary key, and nesting is bounded. parseJson uses JSON.parse whenever that is lossless.
import { endOfString, setKey, JsonSyntaxError } from './util.js';
import { JsonParser, type WholeFloat } from './parser.js';
import type { Json, JsonObject } from '../kube-object.js';

export { setKey } from './util.js';
export { integerFromText } from './util.js';
export type { WholeFloat } from './parser.js';
export { JsonSyntaxError } from './util.js';

/** Deeper documents are rejected. The limit is far above any manifest and far below the stack's. */
export const maxJsonDepth = 1000;

/** managedFields nest four levels deeper: metadata, managedFields, the entry and fieldsV1. */
export const maxManagedFieldsDepth = maxJsonDepth + 4;

export interface ParseOptions {
  readonly maxDepth?: number;
  /** Called with the path of each of the first 1,000 duplicate keys. The last value wins. */
  readonly onDuplicate?: (path: string) => void;
  /** Receives the first 1,000 numbers like `45.0`, which the result cannot tell from integers. */
  readonly wholeFloats?: WholeFloat[];
}

// Matches input that JSON.parse would corrupt: too many digits for a double, lone surrogates and
// overflowing exponents. An exponent must end its number, because one in five UIDs has `e123`.
const lossy = /\d{16}|\\u[dD][89a-fA-F]|\d[eE]\+?\d{3,}(?:[\s,\]}]|$)/;

/** Throws JsonSyntaxError. */
export function parseJson(text: string, options: ParseOptions = {}): Json {
  const maxDepth = options.maxDepth ?? maxJsonDepth;
  const { onDuplicate, wholeFloats } = options;
  const isPlain = onDuplicate === undefined && wholeFloats === undefined;
  if (isPlain && !lossy.test(text) && isShallow(text, maxDepth)) {
    try {
      // Safe because JSON.parse returns only JSON values.
      return JSON.parse(text) as Json;
    } catch {
      // Fall through to JsonParser, which produces Go's error message.
    }
  }
  return new JsonParser(text, maxDepth, onDuplicate, wholeFloats).parse();
}

/**
 * Parses JSON that this server serialized, including managedFields. Stored objects must stay
 * readable, so the depth limit is higher than for client input.
 */
export const parseTrustedJson = (text: string): Json =>
  parseJson(text, { maxDepth: 2 * maxManagedFieldsDepth });

/** Counts opening brackets as a fast path. managedFields has many, so depth is then measured. */
const isShallow = (text: string, maxDepth: number): boolean =>
  (hasAtMost(text, '{', maxDepth >> 1) && hasAtMost(text, '[', maxDepth >> 1)) ||
  isWithinDepth(text, maxDepth);

function hasAtMost(text: string, bracket: string, max: number): boolean {
  let count = 0;
  for (let at = text.indexOf(bracket); at >= 0; at = text.indexOf(bracket, at + 1))
    if (++count > max) return false;
  return true;
}

/** Exact for valid JSON. Invalid input is left for the parser to report. */
function isWithinDepth(text: string, maxDepth: number): boolean {
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === 0x22) at = endOfString(text, at);
    else if (code === 0x7b || code === 0x5b) {
      if (++depth > maxDepth) return false;
    } else if (code === 0x7d || code === 0x5d) depth--;
  }
  return true;
}

/**
 * Writes JSON with `indent` spaces per level, or compact JSON by default. Undefined fields are left
 * out, and a bigint is written exactly.
 */
export function stringifyJson(value: Json, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return indent ? writeExact(value, '\n', ' '.repeat(indent)) : writeExact(value, '', '');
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

/** A deep copy that shares nothing. Undefined members are dropped. */
export function cloneJson<T extends Json>(value: T): T;
export function cloneJson(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => cloneJson(item));
  const copy: JsonObject = {};
  for (const key of Object.keys(value)) {
    const member = value[key];
    if (member !== undefined) setKey(copy, key, cloneJson(member));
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

/** Deep equality; an undefined member equals an absent one, 1n equals 1, order of keys does not matter. */
export function equalJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return isSameNumber(a, b);
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, index) => equalJson(item, b[index]));
  }
  return (
    isSubset(a, b) &&
    Object.keys(b).every((key) => ownValue(a, key) !== undefined || b[key] === undefined)
  );
}

const isSameNumber = (a: Json | undefined, b: Json | undefined): boolean =>
  (typeof a === 'bigint' && typeof b === 'number' && Number.isInteger(b) && BigInt(b) === a) ||
  (typeof b === 'bigint' && typeof a === 'number' && isSameNumber(b, a));

/** Reads an own property, ignoring inherited ones such as `constructor` and `__proto__`. */
export const ownValue = <Value>(
  object: Readonly<Record<string, Value>>,
  key: string,
): Value | undefined => (Object.hasOwn(object, key) ? object[key] : undefined);

function isSubset(a: JsonObject, b: JsonObject): boolean {
  for (const key of Object.keys(a)) {
    const member = a[key];
    if (member !== undefined && !equalJson(member, ownValue(b, key))) return false;
  }
  return true;
}
