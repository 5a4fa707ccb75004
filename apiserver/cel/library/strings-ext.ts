// cel-go's string extensions. Indexes count code points; strings without surrogate pairs take a
// fast path.
import { overload, type Library, type Result } from '../checker/declarations.js';
import { Items } from '../interpreter/collections.js';
import { Failure } from '../interpreter/error-value.js';
import { checkCharacters, checkItems } from '../interpreter/limits.js';
import { textSize } from '../interpreter/string-length.js';
import type { List } from '../interpreter/values.js';
import { format } from './string-format.js';
import { firstPlace, lastPlace, piecesOf } from './substring-search.js';

const outOfRange = (index: bigint): Failure => new Failure(`index out of range: ${index}`);

const isPlain = (text: string): boolean => textSize(text) === text.length;
/** Converts a code point index to a UTF-16 index. `toCodePointIndex` is the inverse. */
const unitsBefore = (text: string, characters: number): number =>
  isPlain(text) ? characters : Array.from(text).slice(0, characters).join('').length;
const charactersBefore = (text: string, units: number): bigint =>
  BigInt(units < 0 ? -1 : textSize(text.slice(0, units)));

const charAt = (text: string, index: bigint): Result => {
  const size = textSize(text);
  if (index < 0n || index > BigInt(size)) return outOfRange(index);
  return (isPlain(text) ? text : Array.from(text))[Number(index)] ?? '';
};

const indexOf = (text: string, part: string, from = 0n): Result => {
  if (from < 0n || from > BigInt(textSize(text))) return outOfRange(from);
  return charactersBefore(text, firstPlace(text, part, unitsBefore(text, Number(from))));
};

const lastIndexOf = (text: string, part: string, from?: bigint): Result => {
  if (from === undefined) return charactersBefore(text, lastPlace(text, part));
  if (from < 0n || from > BigInt(textSize(text))) return outOfRange(from);
  return charactersBefore(text, lastPlace(text, part, unitsBefore(text, Number(from))));
};

const substring = (text: string, start: bigint, end?: bigint): Result => {
  const size = BigInt(textSize(text));
  if (end === undefined) return substringTo(text, start, size, size);
  return start > end
    ? new Failure(`invalid substring range. start: ${start}, end: ${end}`)
    : substringTo(text, start, end, size);
};

const substringTo = (text: string, start: bigint, end: bigint, size: bigint): Result => {
  if (start < 0n || start > size) return outOfRange(start);
  if (end > size) return outOfRange(end);
  return text.slice(unitsBefore(text, Number(start)), unitsBefore(text, Number(end)));
};

const replace = (text: string, part: string, by: string, limit = -1n): Result => {
  if (limit === 0n) return text;
  // An empty search string matches between all characters and at both ends.
  const pieces = part === '' ? ['', ...Array.from(text), ''] : piecesOf(text, part);
  const count = limit < 0n ? pieces.length - 1 : Math.min(Number(limit), pieces.length - 1);
  checkCharacters(text.length + count * by.length);
  if (count === pieces.length - 1) return pieces.join(by);
  return (
    pieces.slice(0, count + 1).join(by) +
    pieces
      .slice(count + 1)
      .map((piece) => part + piece)
      .join('')
  );
};

const split = (text: string, separator: string, limit = -1n): Result => {
  const pieces = separator === '' ? Array.from(text) : piecesOf(text, separator);
  checkItems(pieces.length);
  if (limit < 0n || limit >= BigInt(pieces.length)) return new Items(pieces);
  if (limit === 0n) return new Items([]);
  const whole = Number(limit) - 1;
  return new Items([...pieces.slice(0, whole), pieces.slice(whole).join(separator)]);
};

const join = (list: List, separator = ''): Result => {
  const pieces: string[] = [];
  let size = 0;
  for (const piece of list) {
    if (typeof piece !== 'string') return new Failure('no such overload');
    size += piece.length + separator.length;
    checkCharacters(size);
    pieces.push(piece);
  }
  return pieces.join(separator);
};

/** Go's whitespace characters, which differ from those of JavaScript's trim(). */
const blanks = '\\t-\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000';
/**
 * Matches from the first non-whitespace character to the last. A pattern for trailing whitespace
 * would be quadratic, because it restarts at every inner space.
 */
const inner = new RegExp(`[^${blanks}](?:.*[^${blanks}])?`, 's');
const trim = (text: string): string => inner.exec(text)?.[0] ?? '';

const escapes: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
};

const ascii = (text: string, pattern: RegExp, change: (letters: string) => string): string =>
  text.replace(pattern, change);

export const strings: Library = {
  charAt: [overload('string_char_at_int', 'string.(int) -> string', charAt)],
  indexOf: [
    overload('string_index_of_string', 'string.(string) -> int', indexOf),
    overload('string_index_of_string_int', 'string.(string, int) -> int', indexOf),
  ],
  lastIndexOf: [
    overload('string_last_index_of_string', 'string.(string) -> int', lastIndexOf),
    overload('string_last_index_of_string_int', 'string.(string, int) -> int', lastIndexOf),
  ],
  substring: [
    overload('string_substring_int', 'string.(int) -> string', substring),
    overload('string_substring_int_int', 'string.(int, int) -> string', substring),
  ],
  replace: [
    overload('string_replace_string_string', 'string.(string, string) -> string', replace),
    overload('string_replace_string_string_int', 'string.(string, string, int) -> string', replace),
  ],
  split: [
    overload('string_split_string', 'string.(string) -> list<string>', split),
    overload('string_split_string_int', 'string.(string, int) -> list<string>', split),
  ],
  join: [
    overload('list_join', 'list<string>.() -> string', join),
    overload('list_join_string', 'list<string>.(string) -> string', join),
  ],
  lowerAscii: [
    overload('string_lower_ascii', 'string.() -> string', (text: string) =>
      ascii(text, /[A-Z]+/g, (letters) => letters.toLowerCase()),
    ),
  ],
  upperAscii: [
    overload('string_upper_ascii', 'string.() -> string', (text: string) =>
      ascii(text, /[a-z]+/g, (letters) => letters.toUpperCase()),
    ),
  ],
  trim: [overload('string_trim', 'string.() -> string', trim)],
  format: [
    overload('string_format', 'string.(list<dyn>) -> string', (text: string, values: List) =>
      format(text, [...values]),
    ),
  ],
  'strings.quote': [
    overload(
      'strings_quote',
      '(string) -> string',
      (text: string) =>
        `"${text.replace(/[\x07-\r"\\]/g, (character) => escapes[character] ?? character)}"`,
    ),
  ],
};
