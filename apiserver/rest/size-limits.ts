// What the store cannot hold it refuses itself, after everything else was said about the object. One with hundreds of
// thousands of members is refused before: each look at all of them takes longer than others should wait.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { Json } from '../apimachinery/kube-object.js';
import { objectBytesMax } from '../storage/object-store.js';
import { toApiError } from '../storage/store-errors.js';
import { StoreError } from '../../store/index.js';

const membersMax = 50_000;
/** An object holds no more members, each with its owner, than so many nulls can take away. */
const nullsMax = 100_000;
const comma = 0x2c;
const bracket = 0x5b;
const brace = 0x7b;
const newline = 0x0a;
const blank = 0x20;
const backslash = 0x5c;
const letterU = 0x75;
const letterL = 0x6c;
const quote = 0x22;

/** `bytes`: what the client sent. Of less nothing can come that is too large and was not there before. */
export function refuseUnstorable(object: Json, bytes: number): void {
  if (bytes <= objectBytesMax) return;
  const text = stringifyJson(object);
  if (text.length > objectBytesMax && hasMore(text, ',', membersMax))
    throw toApiError(new StoreError('request-too-large'));
}

/**
 * The same of a body before anybody reads it: that takes longest, in YAML five times as long as in JSON. Blanks do not count, they are not
 * stored. An escape counts for one: Go writes `<` as `\u003c`, and a page or a drawing is full of them. In a patch the first hundred
 * thousand nulls do not count: it may take away as many members. Nor does what stands in its texts: it may say what a table was before, and
 * what it is to be.
 */
export function refuseUnstorableText(body: Uint8Array, mediaType: string): void {
  if (body.length <= objectBytesMax) return;
  const isPatch = mediaType.endsWith('patch+json');
  // In JSON it is a brace, which counts anyway.
  const lineEnd = mediaType.endsWith('yaml') ? newline : brace;
  let size = 0;
  let members = 0;
  let nulls = 0;
  let isInText = false;
  /** The last that is no blank. */
  let before = blank;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] ?? blank;
    const isAfterNull = isPatch && before === letterL;
    if (byte > blank) {
      size++;
      before = byte;
    }
    if (byte === backslash) at += body[at + 1] === letterU ? 5 : 1;
    if (isPatch && byte === quote) isInText = !isInText;
    if (isInText) continue;
    // Lists of lists have hardly a comma.
    const isFree = byte === comma && isAfterNull && ++nulls <= nullsMax;
    const isMark =
      (byte === comma && !isFree) || byte === lineEnd || byte === bracket || byte === brace;
    if (isMark && ++members > membersMax && size > objectBytesMax)
      throw toApiError(new StoreError('request-too-large'));
  }
}

function hasMore(text: string, character: string, max: number): boolean {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1))
    if (++count > max) return true;
  return false;
}
