// cel-go's string extensions. Indexes count code points; strings without surrogate pairs take a
// fast path.
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { ArrayList } from '../interpreter/collections.ts';
import { CelError, type CelList } from '../interpreter/values.ts';
import { checkStringLength, checkListSize } from '../interpreter/limits.ts';
import { codePointLength } from '../interpreter/string-length.ts';
import { formatString } from './string-format.ts';
import { indexOfSubstring, lastIndexOfSubstring, splitBySubstring } from './substring-search.ts';

const outOfRange = (index: bigint): CelError => new CelError(`index out of range: ${index}`);

const hasNoSurrogatePairs = (text: string): boolean => codePointLength(text) === text.length;
/** Converts a code point index to a UTF-16 index. `toCodePointIndex` is the inverse. */
const toUtf16Index = (text: string, characters: number): number =>
  hasNoSurrogatePairs(text) ? characters : Array.from(text).slice(0, characters).join('').length;
const toCodePointIndex = (text: string, units: number): bigint =>
  BigInt(units < 0 ? -1 : codePointLength(text.slice(0, units)));

const charAt = (text: string, index: bigint): CelResult => {
  const size = codePointLength(text);
  if (index < 0n || index > BigInt(size)) return outOfRange(index);
  return (hasNoSurrogatePairs(text) ? text : Array.from(text))[Number(index)] ?? '';
};

const indexOf = (text: string, search: string, from = 0n): CelResult => {
  if (from < 0n || from > BigInt(codePointLength(text))) return outOfRange(from);
  return toCodePointIndex(text, indexOfSubstring(text, search, toUtf16Index(text, Number(from))));
};

const lastIndexOf = (text: string, search: string, from?: bigint): CelResult => {
  if (from === undefined) return toCodePointIndex(text, lastIndexOfSubstring(text, search));
  if (from < 0n || from > BigInt(codePointLength(text))) return outOfRange(from);
  return toCodePointIndex(
    text,
    lastIndexOfSubstring(text, search, toUtf16Index(text, Number(from))),
  );
};

const substring = (text: string, start: bigint, requestedEnd?: bigint): CelResult => {
  const size = BigInt(codePointLength(text));
  if (requestedEnd !== undefined && start > requestedEnd)
    return new CelError(`invalid substring range. start: ${start}, end: ${requestedEnd}`);
  const end = requestedEnd ?? size;
  if (start < 0n || start > size) return outOfRange(start);
  if (end > size) return outOfRange(end);
  return text.slice(toUtf16Index(text, Number(start)), toUtf16Index(text, Number(end)));
};

const replace = (text: string, search: string, replacement: string, limit = -1n): CelResult => {
  if (limit === 0n) return text;
  // An empty search string matches between all characters and at both ends.
  const pieces = search === '' ? ['', ...Array.from(text), ''] : splitBySubstring(text, search);
  const count = limit < 0n ? pieces.length - 1 : Math.min(Number(limit), pieces.length - 1);
  checkStringLength(text.length + count * replacement.length);
  if (count === pieces.length - 1) return pieces.join(replacement);
  return (
    pieces.slice(0, count + 1).join(replacement) +
    pieces
      .slice(count + 1)
      .map((piece) => search + piece)
      .join('')
  );
};

const split = (text: string, separator: string, limit = -1n): CelResult => {
  const pieces = separator === '' ? Array.from(text) : splitBySubstring(text, separator);
  checkListSize(pieces.length);
  if (limit < 0n || limit >= BigInt(pieces.length)) return new ArrayList(pieces);
  if (limit === 0n) return new ArrayList([]);
  const splitCount = Number(limit) - 1;
  return new ArrayList([...pieces.slice(0, splitCount), pieces.slice(splitCount).join(separator)]);
};

const join = (list: CelList, separator = ''): CelResult => {
  const pieces: string[] = [];
  let size = 0;
  for (const piece of list) {
    if (typeof piece !== 'string') return new CelError('no such overload');
    size += piece.length + separator.length;
    checkStringLength(size);
    pieces.push(piece);
  }
  return pieces.join(separator);
};

/** Go's whitespace characters, which differ from those of JavaScript's trim(). */
const whitespace =
  '\\t-\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000';
/**
 * Matches from the first non-whitespace character to the last. A pattern for trailing whitespace
 * would be quadratic, because it restarts at every inner space.
 */
const trimmedPattern = new RegExp(`[^${whitespace}](?:.*[^${whitespace}])?`, 's');
const trim = (text: string): string => trimmedPattern.exec(text)?.[0] ?? '';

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

export const stringExtLibrary: Library = {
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
      text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
    ),
  ],
  upperAscii: [
    overload('string_upper_ascii', 'string.() -> string', (text: string) =>
      text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()),
    ),
  ],
  trim: [overload('string_trim', 'string.() -> string', trim)],
  format: [
    overload('string_format', 'string.(list<dyn>) -> string', (text: string, values: CelList) =>
      formatString(text, [...values]),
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
