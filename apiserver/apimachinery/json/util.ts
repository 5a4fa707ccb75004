// Low-level JSON helpers for object keys, syntax errors, integers and string escapes.
import type { Json, JsonObject } from '../kube-object.ts';
import { backslash } from './char-codes.ts';

/** Writes an own property whatever its name: plain assignment of `__proto__` would change the prototype. */
export function setKey(target: JsonObject, key: string, value: Json): void {
  if (key === '__proto__') {
    Object.defineProperty(target, key, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    });
  } else {
    target[key] = value;
  }
}

/** Formats a path as the strict decoder does, without escaping keys: `spec.containers[0].image`. */
export function keyPath(parts: readonly (string | number)[]): string {
  let path = '';
  for (const part of parts) {
    if (typeof part === 'number') path += `[${part}]`;
    else path += path === '' ? part : `.${part}`;
  }
  return path;
}

// JSON syntax errors, with the messages of Go's encoding/json.

export class JsonSyntaxError extends Error {
  /** UTF-16 index into the text. */
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.name = 'JsonSyntaxError';
    this.offset = offset;
  }
}

export const unexpectedEnd = (text: string): JsonSyntaxError =>
  new JsonSyntaxError('unexpected end of JSON input', text.length);

/** Returns the error for the character at `offset`, or for an unexpected end of input. */
export function unexpectedCharacter(
  text: string,
  offset: number,
  context: string,
): JsonSyntaxError {
  const code = text.codePointAt(offset);
  if (code === undefined) return unexpectedEnd(text);
  return new JsonSyntaxError(`invalid character ${showCharacter(code)} ${context}`, offset);
}

/** A character as Go quotes it inside single quotes. */
function showCharacter(code: number): string {
  const character = String.fromCodePoint(code);
  if (character === "'") return "'\\''";
  if (character === '"') return "'\"'";
  // Go looks at bytes: a longer UTF-8 sequence shows as its first byte.
  if (code > 0x7f) {
    const lead = code < 0x800 ? 0xc0 | (code >> 6) : code < 0x10000 ? 0xe0 | (code >> 12) : 0xf0;
    return `'${String.fromCharCode(lead)}'`;
  }
  if (code < 0x20 || code === 0x7f) {
    const short = JSON.stringify(character).slice(1, -1);
    return short.length === 2 ? `'${short}'` : `'\\x${code.toString(16).padStart(2, '0')}'`;
  }
  return character === '\\' ? "'\\\\'" : `'${character}'`;
}

const minInt64 = -(2n ** 63n);
const maxUint64 = 2n ** 64n - 1n;

/**
 * Returns a number if that is exact, a bigint if it fits in 64 bits, or else a double, as in Go.
 */
export function integerFromText(text: string): number | bigint {
  const value = Number(text);
  // 20 digits and a sign hold every 64-bit integer.
  if (text.length > 21) return value;
  if (Number.isSafeInteger(value)) return value === 0 ? 0 : value;
  const exact = BigInt(text);
  return exact >= minInt64 && exact <= maxUint64 ? exact : value;
}

// Decodes JSON strings that contain escapes with JSON.parse, which is much faster than a loop.

/** The characters other than `u` that may follow a backslash. */
export const shortEscapes = '"\\/bfnrt';

/** Returns the index of the quote that closes the one at `start`, or the text's length if none. */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end;
    while (text.charCodeAt(before - 1) === backslash) before--;
    if ((end - before) % 2 === 0) return end;
  }
  return text.length;
}

/**
 * The length of `"\ud800"`. Shorter literals skip the surrogate search, which costs as much as
 * parsing.
 */
const minSurrogateLiteralLength = 8;

/**
 * Decodes a quoted string literal, or returns undefined if it is invalid. A lone surrogate becomes
 * U+FFFD, as in Go, so that all strings are well-formed.
 */
export function decodeStringLiteral(literal: string): string | undefined {
  try {
    const value = JSON.parse(literal) as string; // Safe because the literal is quoted.
    if (literal.length < minSurrogateLiteralLength || !/\\u[dD][89a-fA-F]/.test(literal))
      return value;
    return value.replace(/\p{Surrogate}/gu, '\ufffd');
  } catch {
    return undefined;
  }
}

/** Checks the four hex digits after `\u` and returns the index after them. */
export function endOfHexDigits(text: string, from: number): number {
  for (let offset = from; offset < from + 4; offset++)
    if (!/[\da-fA-F]/.test(text.charAt(offset)))
      throw unexpectedCharacter(text, offset, 'in \\u hexadecimal character escape');
  return from + 4;
}

/** Copies a string that will be retained, because a V8 slice keeps its whole source in memory. */
export const copyString = (text: string): string =>
  text.length < minSliceLength ? text : Buffer.from(text, 'utf16le').toString('utf16le');

/** V8 copies a shorter substring. */
const minSliceLength = 13;
