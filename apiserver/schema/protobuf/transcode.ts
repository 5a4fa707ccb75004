// Converts compact JSON to protobuf in one pass, without creating objects or strings. The first
// protobuf list of a kind does this for every object.
//
// The bytes are those of encode.ts. Only messages, lists, maps, times and scalars are handled here.
// Any other value is parsed and passed to encode.ts, so the rules of each type exist once.
import { JsonSyntaxError, parseTrustedJson } from '../../apimachinery/json/json.ts';
import { isKey, skipValue } from '../../apimachinery/json/metadata-offsets.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import { messageNameOf } from './descriptors.ts';
import { encodeValue, type Encoded } from './encode.ts';
import { getMessage, nestedMessage, type Message, type MessageField } from './message.ts';
import {
  backslash,
  closeBrace,
  closeBracket,
  colon,
  comma,
  letterN,
  openBrace,
  openBracket,
  quote,
  space,
  zero,
} from '../../apimachinery/json/char-codes.ts';

const lengthType = 2;
const maxOutputBytes = 128 * 1024;
/** Integers with this many digits fit into the 31 bits that a shift handles. */
const maxDigits = 9;
const timePattern = /^"[\d-]{10}T[\d:]{8}Z"$/;
const timeLength = 22;

/** The JSON is not compact, is invalid, or is too long. */
class NeedsParser extends Error {}

/** The second half is scratch space for sorting fields. Writes beyond the end are ignored. */
const output = new Uint8Array(2 * maxOutputBytes);

/** An encoded field in `output`. */
interface Segment {
  readonly number: number;
  readonly start: number;
  readonly end: number;
}

/** A property, or the start of an object. */
interface Position {
  /** The property that followed in the previous object, whose order is usually the same. */
  next: Property | undefined;
}

interface Property extends Position {
  /** The name in quotes, and its colon. */
  readonly key: Uint8Array;
  /** Undefined if the message has no such field. */
  readonly field: MessageField | undefined;
}

interface Layout extends Position {
  /** The message's fields by a hash of their names, so that a lookup needs no string. */
  readonly byHash: Map<number, Property>;
}

const layouts = new Map<Message, Layout>();
const createLayout = (): Layout => ({ next: undefined, byHash: new Map() });

const mapKey: MessageField = {
  name: 'key',
  number: 1,
  mark: undefined,
  kind: 'string',
  type: 'string',
  nested: undefined,
};

const headPattern = /^\{"kind":"(\w+)","apiVersion":"([\w./-]+)"/;
const maxHeadBytes = 128;
/** Consecutive objects are usually of one kind, and then share these strings. */
let lastHead: { text: string; kind: string; apiVersion: string; name: string } | undefined;

/** Works like `encodeObject`. Returns undefined unless the JSON is short and in its served form. */
export function transcodeObject(json: Uint8Array): Encoded | undefined {
  if (lastHead === undefined || !hasText(json, 0, lastHead.text)) {
    const head = asBuffer(json).toString('latin1', 0, maxHeadBytes);
    const [text = '', kind = '', apiVersion = ''] = headPattern.exec(head) ?? [];
    const name = text === '' ? undefined : messageNameOf(apiVersion, kind);
    if (name === undefined) return undefined;
    lastHead = { text, kind, apiVersion, name };
  }
  const { apiVersion, kind, name } = lastHead;
  const message = transcodeAs(name, json);
  return message && { apiVersion, kind, message };
}

/** Works like `encodeAs`. Returns undefined if the caller must parse the JSON instead. */
export function transcodeAs(name: string, json: Uint8Array): Uint8Array | undefined {
  if (json.length > maxOutputBytes) return undefined;
  try {
    return new Transcoder(asBuffer(json)).run(getMessage(name));
  } catch (error) {
    if (error instanceof NeedsParser || error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

function hasText(json: Uint8Array, at: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) if (json[at + i] !== text.charCodeAt(i)) return false;
  return true;
}

class Transcoder {
  readonly #json: Buffer;
  /** The offset of the next byte to read. */
  #at = 0;
  /** The number of bytes in `output`. */
  #length = 0;

  constructor(json: Buffer) {
    this.#json = json;
  }

  run(message: Message): Uint8Array {
    this.#writeFields(message);
    if (this.#at !== this.#json.length) throw new NeedsParser();
    return output.slice(0, this.#length);
  }

  #writeFields(message: Message): void {
    const layout = layouts.getOrInsertComputed(message, createLayout);
    let position: Position = layout;
    const objectStart = this.#at;
    const outputStart = this.#length;
    const segments: Segment[] = [];
    for (let more = this.#enter(closeBrace); more; more = this.#advance(closeBrace)) {
      const property = this.#tryReadName(position.next) ?? this.#readName(message, layout);
      position.next = property;
      position = property;
      const { field } = property;
      if (field === undefined || (field.mark === 'inline' && hasSegment(segments, field))) {
        this.#skip();
        continue;
      }
      const start = this.#length;
      if (field.mark === 'inline') this.#writeInline(field, objectStart);
      else this.#writeField(field);
      insertSorted(segments, { number: field.number, start, end: this.#length });
    }
    if (this.#length > maxOutputBytes) throw new NeedsParser();
    arrange(segments, outputStart, this.#length);
  }

  /** An inline message's properties are among those of its parent, which is read again for them. */
  #writeInline(field: MessageField, objectStart: number): void {
    const valueStart = this.#at;
    const fieldStart = this.#length;
    const content = this.#open(field.number);
    this.#at = objectStart;
    this.#writeFields(nestedMessage(field));
    if (this.#length === content) this.#length = fieldStart;
    else this.#close(content);
    this.#at = valueStart;
    this.#skip();
  }

  #writeField(field: MessageField): void {
    const { mark, number } = field;
    const first = this.#json[this.#at];
    if (mark === 'list' && first === openBracket) {
      for (let more = this.#enter(closeBracket); more; more = this.#advance(closeBracket))
        this.#writeValue(field, number);
    } else if (mark === 'map' && first === openBrace) {
      for (let more = this.#enter(closeBrace); more; more = this.#advance(closeBrace)) {
        const content = this.#open(number);
        this.#writeValue(mapKey, 1);
        this.#expect(colon);
        this.#writeValue(field, 2);
        this.#close(content);
      }
    } else if (mark === 'list' || mark === 'map' || first === letterN) this.#skip();
    else this.#writeValue(field, number);
  }

  #writeValue(field: MessageField, number: number): void {
    if (this.#tryWritePlain(field, number)) return;
    this.#append(encodeValue(field, number, this.#parseValue()));
  }

  /** Returns false, having read and written nothing, unless the value has its usual form. */
  #tryWritePlain(field: MessageField, number: number): boolean {
    const { kind } = field;
    const first = this.#json[this.#at];
    if (field.type === 'meta.v1.Time') return this.#tryWriteTime(number);
    if (first === quote) return kind === 'string' && this.#tryWriteAscii(number);
    if (kind === 'bool') return this.#tryWriteBoolean(number);
    if (first !== openBrace)
      return (kind === 'int32' || kind === 'int64') && this.#tryWriteInteger(number);
    const isMessage = kind === 'message' && nestedMessage(field).form === undefined;
    if (!isMessage && field.type !== 'meta.v1.FieldsV1') return false;
    const content = this.#open(number);
    if (isMessage) this.#writeFields(nestedMessage(field));
    else this.#writeEmbeddedJson();
    this.#close(content);
    return true;
  }

  #writeEmbeddedJson(): void {
    const start = this.#at;
    this.#skip();
    this.#varint(1 * 8 + lengthType);
    this.#varint(this.#at - start);
    this.#append(this.#json.subarray(start, this.#at));
  }

  #tryWriteAscii(number: number): boolean {
    const json = this.#json;
    const fieldStart = this.#length;
    const content = this.#open(number);
    let at = this.#at + 1;
    let length = content;
    for (let byte = json[at] ?? 0; byte !== quote; byte = json[++at] ?? 0) {
      if (byte < space || byte === backslash || byte >= 0x80) {
        this.#length = fieldStart;
        return false;
      }
      output[length++] = byte;
    }
    this.#at = at + 1;
    this.#length = length;
    this.#close(content);
    return true;
  }

  /** Handles the form that the server writes, such as `"2026-03-04T05:06:07Z"`. */
  #tryWriteTime(number: number): boolean {
    const end = this.#at + timeLength;
    const text = this.#json.toString('latin1', this.#at, end);
    const seconds = timePattern.test(text) ? Date.parse(text.slice(1, -1)) / 1000 : NaN;
    const fitsVarint = seconds >= 0 && seconds < 2 ** 32;
    if (!fitsVarint) return false;
    this.#at = end;
    const content = this.#open(number);
    this.#writeInteger(1, seconds);
    this.#writeInteger(2, 0); // The nanoseconds.
    this.#close(content);
    return true;
  }

  #tryWriteBoolean(number: number): boolean {
    const isTrue = hasText(this.#json, this.#at, 'true');
    if (!isTrue && !hasText(this.#json, this.#at, 'false')) return false;
    this.#at += String(isTrue).length;
    this.#writeInteger(number, Number(isTrue));
    return true;
  }

  #tryWriteInteger(number: number): boolean {
    const end = skipValue(this.#json, this.#at);
    if (end === this.#at || end - this.#at > maxDigits) return false;
    let value = 0;
    for (let at = this.#at; at < end; at++) {
      const digit = (this.#json[at] ?? 0) - zero;
      if (digit < 0 || digit > 9) return false;
      value = value * 10 + digit;
    }
    this.#at = end;
    this.#writeInteger(number, value);
    return true;
  }

  #writeInteger(number: number, value: number): void {
    this.#varint(number * 8);
    this.#varint(value);
  }

  /** Reads a property's name and its colon, if it is the expected one. */
  #tryReadName(expected: Property | undefined): Property | undefined {
    if (expected === undefined) return undefined;
    const end = this.#at + expected.key.length;
    if (!isKey(this.#json, this.#at, end, expected.key)) return undefined;
    this.#at = end;
    return expected;
  }

  #readName(message: Message, { byHash }: Layout): Property {
    const json = this.#json;
    const start = this.#at;
    this.#expect(quote);
    let end = this.#at;
    let hash = 0;
    for (let byte = json[end] ?? 0; byte !== quote; byte = json[++end] ?? 0) {
      if (byte === 0 || byte === backslash) throw new NeedsParser();
      hash = (hash * 31 + byte) & 0xffffff;
    }
    this.#at = end + 1;
    this.#expect(colon);
    const known = byHash.get(hash);
    if (known !== undefined && isKey(json, start, this.#at, known.key)) return known;
    const key = Uint8Array.from(json.subarray(start, this.#at));
    const field = message.byProperty.get(json.toString('latin1', start + 1, end));
    const property = { next: undefined, key, field };
    if (field !== undefined) byHash.set(hash, property);
    return property;
  }

  #parseValue(): Json {
    const start = this.#at;
    this.#skip();
    return parseTrustedJson(this.#json.toString('utf8', start, this.#at));
  }

  #skip(): void {
    if ((this.#json[this.#at] ?? 0) <= space) throw new NeedsParser();
    this.#at = skipValue(this.#json, this.#at);
  }

  #expect(byte: number): void {
    if (this.#json[this.#at++] !== byte) throw new NeedsParser();
  }

  /** Reads the start of an object or a list. Returns false, and reads its end, if it is empty. */
  #enter(closing: number): boolean {
    const isEmpty = this.#json[this.#at + 1] === closing;
    this.#at += isEmpty ? 2 : 1;
    return !isEmpty;
  }

  /** Reads what follows an item. Returns true if there is another item. */
  #advance(closing: number): boolean {
    const hasMore = this.#json[this.#at] === comma;
    this.#expect(hasMore ? comma : closing);
    return hasMore;
  }

  /** Writes a tag, and leaves one byte for the length. Returns the offset of the content. */
  #open(number: number): number {
    this.#varint(number * 8 + lengthType);
    return ++this.#length;
  }

  /** Writes the length before the content, which moves if the length needs more than a byte. */
  #close(content: number): void {
    const size = this.#length - content;
    if (size >= 0x80) output.copyWithin(content + (size < 0x4000 ? 1 : 2), content, this.#length);
    this.#length = content - 1;
    this.#varint(size);
    this.#length += size;
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest >>>= 7) output[this.#length++] = rest | 0x80;
    output[this.#length++] = rest;
  }

  #append(bytes: Uint8Array): void {
    if (this.#length + bytes.length > maxOutputBytes) throw new NeedsParser();
    output.set(bytes, this.#length);
    this.#length += bytes.length;
  }
}

const hasSegment = (segments: readonly Segment[], field: MessageField): boolean =>
  segments.some(({ number }) => number === field.number);

function insertSorted(segments: Segment[], segment: Segment): void {
  let at = segments.length;
  for (; at > 0; at--) {
    const before = segments[at - 1];
    if (before === undefined || before.number < segment.number) break;
    // The parser keeps only the last value of a duplicate property.
    if (before.number === segment.number) throw new NeedsParser();
    segments[at] = before;
  }
  segments[at] = segment;
}

/** Rearranges the bytes of a message, from `from` to `to`, into the order of its segments. */
function arrange(segments: readonly Segment[], from: number, to: number): void {
  let isCopied = false;
  let target = from;
  for (const { start, end } of segments) {
    if (start !== target) {
      if (!isCopied) output.copyWithin(maxOutputBytes + from, from, to);
      isCopied = true;
      output.copyWithin(target, maxOutputBytes + start, maxOutputBytes + end);
    }
    target += end - start;
  }
}
