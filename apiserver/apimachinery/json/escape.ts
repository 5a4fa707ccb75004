// Strings of JSON that have escapes. The engine reads them many times as fast as a loop here could.
import { unexpectedCharacter } from './syntax-error.js';

/** What may follow a backslash, beside `u`. */
export const shortEscapes = '"\\/bfnrt';

/** Of the closing quote; of the text where there is none. `start`: of the opening one. */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end;
    while (text.charCodeAt(before - 1) === 0x5c) before--;
    if ((end - before) % 2 === 0) return end;
  }
  return text.length;
}

/** `"\ud800"`: looking for one takes as long as reading a short text. */
const halfPairLength = 8;

/**
 * What a string with its quotes says; undefined: it is none. Half a surrogate pair becomes U+FFFD, as in Go: no text here is ever
 * ill-formed.
 */
export function escapedString(literal: string): string | undefined {
  try {
    const value = JSON.parse(literal) as string; // as: it stands in quotes
    if (literal.length < halfPairLength || !/\\u[dD][89a-fA-F]/.test(literal)) return value;
    return value.replace(/\p{Surrogate}/gu, '\ufffd');
  } catch {
    return undefined;
  }
}

/** After `\u`. */
export function endOfHexDigits(text: string, from: number): number {
  for (let at = from; at < from + 4; at++)
    if (!/[\da-fA-F]/.test(text.charAt(at)))
      throw unexpectedCharacter(text, at, 'in \\u hexadecimal character escape');
  return from + 4;
}
