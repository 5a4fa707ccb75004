// Decodes JSON strings that contain escapes with JSON.parse, which is much faster than a loop.
import { unexpectedCharacter } from './syntax-error.js';

/** The characters other than `u` that may follow a backslash. */
export const shortEscapes = '"\\/bfnrt';

/** Returns the index of the quote that closes the one at `start`, or the text's length if none. */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end;
    while (text.charCodeAt(before - 1) === 0x5c) before--;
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
  for (let at = from; at < from + 4; at++)
    if (!/[\da-fA-F]/.test(text.charAt(at)))
      throw unexpectedCharacter(text, at, 'in \\u hexadecimal character escape');
  return from + 4;
}
