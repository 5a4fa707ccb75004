// Locates metadata in a serialized object without parsing it. Metadata informers and tables often
// need nothing else, and managedFields can be half the object. The JSON must have no whitespace.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import {
  backslash,
  closeBrace,
  closeBracket,
  comma,
  letterA,
  letterZ,
  openBrace,
  openBracket,
  quote,
} from './char-codes.ts';

const metadataKey = encodeUtf8('"metadata"');
const managedFieldsKey = encodeUtf8('"managedFields"');
const nextFieldStart = encodeUtf8('},"');

/** Start and end of a value, as for subarray(). */
export type Span = readonly [start: number, end: number];

export interface MetadataSpans {
  /** The value of the top-level key `metadata`. */
  readonly metadata: Span;
  /** The value of `managedFields` in it. */
  readonly managedFields: Span | undefined;
}

/** Scans once and stops at the end of the metadata. */
export function metadataSpans(json: Uint8Array): MetadataSpans {
  let offset = 1;
  while (json[offset] === quote) {
    const keyEnd = skipString(json, offset);
    if (isKey(json, offset, keyEnd, metadataKey)) return spansIn(json, keyEnd + 1);
    offset = skipValue(json, keyEnd + 1) + 1;
  }
  throw new Error('object without metadata');
}

/** `start` is the offset of the metadata's opening brace. */
function spansIn(json: Uint8Array, start: number): MetadataSpans {
  let managedFields: Span | undefined;
  let offset = start + 1;
  while (json[offset] === quote) {
    const keyEnd = skipString(json, offset);
    const isManagedFields = isKey(json, offset, keyEnd, managedFieldsKey);
    const valueEnd = skipMember(json, offset, keyEnd);
    if (isManagedFields) managedFields = [keyEnd + 1, valueEnd];
    if (json[valueEnd] !== comma) return { metadata: [start, valueEnd + 1], managedFields };
    offset = valueEnd + 1;
  }
  return { metadata: [start, offset + 1], managedFields };
}

/** Takes the offsets of a key, and returns the offset just after its value. */
export function skipMember(json: Uint8Array, keyStart: number, keyEnd: number): number {
  const skip = isKey(json, keyStart, keyEnd, managedFieldsKey) ? skipManagedFields : skipValue;
  return skip(json, keyEnd + 1);
}

/**
 * Works like `skipValue`, but uses the native search for a bracket, which is several times as fast.
 * managedFields usually contain no other list, and are the last field of the metadata.
 */
function skipManagedFields(json: Uint8Array, start: number): number {
  const end = json.indexOf(closeBracket, start) + 1;
  // A string cannot contain `]},"` and a letter, because the quote would end it.
  const next = json[end + nextFieldStart.length] ?? 0;
  const isOutsideString =
    isKey(json, end, end + nextFieldStart.length, nextFieldStart) &&
    next >= letterA &&
    next <= letterZ;
  const isListEnd = isOutsideString && json.lastIndexOf(openBracket, end) === start;
  return isListEnd ? end : skipValue(json, start);
}

/**
 * Returns the object's JSON with managedFields replaced by `[]`. They are the slowest part to
 * parse, and table columns and field selectors do not use them.
 */
export function textWithoutManagedFields(json: Uint8Array, spans = metadataSpans(json)): string {
  return textWithout(json, [0, json.length], spans.managedFields);
}

/** Returns the metadata's JSON with managedFields replaced by `[]`. */
export function metadataText(json: Uint8Array): string {
  const { metadata, managedFields } = metadataSpans(json);
  return textWithout(json, metadata, managedFields);
}

function textWithout(json: Uint8Array, [start, end]: Span, omitted: Span | undefined): string {
  if (omitted === undefined) return decodeUtf8(json.subarray(start, end));
  const [from, to] = omitted;
  return `${decodeUtf8(json.subarray(start, from))}[]${decodeUtf8(json.subarray(to, end))}`;
}

/** Returns true if the bytes from `start` to `end` equal `key`. */
export function isKey(json: Uint8Array, start: number, end: number, key: Uint8Array): boolean {
  if (end - start !== key.length) return false;
  for (let i = 0; i < key.length; i++) if (json[start + i] !== key[i]) return false;
  return true;
}

/** Returns the offset just after the string whose opening quote is at `start`. */
export function skipString(json: Uint8Array, start: number): number {
  let offset = start + 1;
  // The length check ends the loop on truncated input.
  while (offset < json.length) {
    const end = Math.min(offset + shortStringBytes, json.length);
    while (offset < end) {
      const byte = json[offset++];
      if (byte === quote) return offset;
      if (byte === backslash) offset++;
    }
    offset = skipToQuote(json, offset);
  }
  return offset + 1;
}

/** A native search pays off only after this many bytes. */
const shortStringBytes = 64;

/** Returns the offset of the next quote, or the one after it if the quote is escaped. */
function skipToQuote(json: Uint8Array, from: number): number {
  const quoteAt = json.indexOf(quote, from);
  if (quoteAt < 0) return json.length;
  let backslashes = 0;
  while (json[quoteAt - backslashes - 1] === backslash) backslashes++;
  return quoteAt + (backslashes % 2);
}

/** Returns the offset just after the value that begins at `start`. */
export function skipValue(json: Uint8Array, start: number): number {
  let depth = 0;
  let offset = start;
  for (;;) {
    const byte = json[offset];
    if (byte === undefined) return offset;
    if (byte === quote) {
      offset = skipString(json, offset);
      if (depth === 0) return offset;
      continue;
    }
    if (byte === openBrace || byte === openBracket) depth++;
    else if (byte === closeBrace || byte === closeBracket) {
      if (depth === 0) return offset;
      depth--;
      if (depth === 0) return offset + 1;
    } else if (byte === comma && depth === 0) return offset;
    offset++;
  }
}
