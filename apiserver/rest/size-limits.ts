// The store rejects oversized objects last, after validation. An oversized object with very many
// fields is rejected early, because every pass over it would block the event loop.
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { stringifyJson, isNestedTooDeeply } from '../apimachinery/json/json.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import { maxObjectBytes, objectTooLarge } from '../storage/index.ts';
import {
  backslash,
  comma,
  letterL,
  letterU,
  newline,
  openBrace,
  openBracket,
  quote,
  space,
} from '../apimachinery/json/char-codes.ts';

const maxFields = 50_000;
/** A stored object, with its managedFields, has no more fields than this for a patch to delete. */
const maxNulls = 100_000;

/** `bytes` is the body size. A body within the limit cannot add an oversized value. */
export function rejectOversizedObject(object: Json, bytes: number): void {
  if (bytes <= maxObjectBytes) return;
  const text = stringifyJson(object);
  if (text.length > maxObjectBytes && hasMore(text, ',', maxFields)) throw objectTooLarge();
}

/**
 * Applies the same check before parsing, which is the slowest step (five times slower for YAML).
 * Whitespace is not stored and does not count. An escape counts as one byte, because Go writes `<`
 * as `\u003c`. In a patch, the first 100,000 nulls do not count as fields, since they delete
 * fields. Neither does punctuation inside its strings, which may hold both old and new values.
 */
export function rejectOversizedBody(body: Uint8Array, mediaType: string): void {
  if (body.length <= maxObjectBytes || mediaType.endsWith('protobuf')) return;
  const isPatch = mediaType.endsWith('patch+json');
  // Newlines only count in YAML. For JSON, use a character that is counted anyway.
  const lineEnd = mediaType.endsWith('yaml') ? newline : openBrace;
  let size = 0;
  let fields = 0;
  let nulls = 0;
  let isInString = false;
  /** The previous non-whitespace byte. */
  let before = space;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] ?? space;
    // Outside a string, `null` is the only JSON token that ends in an l.
    const isAfterNull = isPatch && before === letterL;
    if (byte > space) {
      size++;
      before = byte;
    }
    if (byte === backslash) at += body[at + 1] === letterU ? 5 : 1;
    if (isPatch && byte === quote) isInString = !isInString;
    if (isInString) continue;
    const endsDeletion = byte === comma && isAfterNull && ++nulls <= maxNulls;
    // Brackets count too, because nested lists may have few commas.
    const startsField =
      (byte === comma && !endsDeletion) ||
      byte === lineEnd ||
      byte === openBracket ||
      byte === openBrace;
    if (startsField && ++fields > maxFields && size > maxObjectBytes) {
      // The parser reports such nesting as soon as it reaches it, with kube-apiserver's 400.
      if (!mediaType.endsWith('yaml') && isNestedTooDeeply(decodeUtf8(body.subarray(0, at))))
        return;
      throw objectTooLarge();
    }
  }
}

function hasMore(text: string, character: string, max: number): boolean {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1))
    if (++count > max) return true;
  return false;
}
