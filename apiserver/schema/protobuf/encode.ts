// Encodes objects as application/vnd.kubernetes.protobuf. Fields without a descriptor are omitted,
// as are the zeros that Go writes for unset fields, which readers treat as absent.
//
// Everything is written backwards, last field first, so that the length of a nested message is
// known by the time that `opening` writes its tag and length in front of it.
import { goRawJson } from '../../apimachinery/json/go-json.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../apimachinery/kube-object.ts';
import { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.ts';
import { messageNameOf, protobufMagic } from './descriptors.ts';
import { getMessage, nestedMessage, type Message, type MessageField } from './message.ts';

const writer = new BackwardsWriter(64 * 1024);

/** An encoded object without its envelope. */
export interface Encoded {
  readonly apiVersion: string;
  readonly kind: string;
  readonly message: Uint8Array;
}

/** Returns undefined if the kind has no protobuf encoding. */
export function encodeObject(object: JsonObject): Encoded | undefined {
  // Legacy discovery documents have no apiVersion.
  const apiVersion = stringOrEmpty(object['apiVersion']);
  const kind = stringOrEmpty(object['kind']);
  const name = messageNameOf(apiVersion, kind);
  return name === undefined ? undefined : { apiVersion, kind, message: encodeAs(name, object) };
}

export const bodyOf = (object: Encoded): Uint8Array => writeBody(object).bytes();

/**
 * Frames one watch event: a four-byte length, then a meta.v1.WatchEvent. The event has no envelope,
 * but it embeds the object with the object's own envelope.
 */
export function protobufWatchFrame(type: string, object: Encoded): Uint8Array {
  const frame = writeBody(object);
  frame.opening(1, frame.length); // RawExtension.raw
  frame.opening(2, frame.length); // WatchEvent.object
  frame.string(1, type);
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(frame.length);
  frame.raw(length);
  return frame.bytes();
}

/** Space for the fixed parts of an envelope and a watch frame. */
const maxFramingBytes = 64;

function writeBody({ apiVersion, kind, message }: Encoded): BackwardsWriter {
  const body = new BackwardsWriter(
    message.length + apiVersion.length + kind.length + maxFramingBytes,
  );
  body.raw(envelopeTail);
  body.raw(message);
  writeEnvelopeHead(body, apiVersion, kind, message.length);
  return body;
}

/** `name` is a descriptor name, such as `meta.v1.ListMeta`. */
export function encodeAs(name: string, object: JsonObject): Uint8Array {
  writer.clear();
  writeFields(getMessage(name), object);
  return writer.take();
}

/** Encodes one value of a field under `number`. The result is valid until the next encoding. */
export function encodeValue(field: MessageField, number: number, value: Json): Uint8Array {
  writer.clear();
  writeValue(field, number, value);
  return writer.bytes();
}

export interface Envelope {
  readonly head: Uint8Array;
  readonly tail: Uint8Array;
}

/** Returns the runtime.Unknown bytes that precede and follow a message of `length` bytes. */
export function envelopeOf(apiVersion: string, kind: string, length: number): Envelope {
  writer.clear();
  writeEnvelopeHead(writer, apiVersion, kind, length);
  return { head: writer.take(), tail: envelopeTail };
}

function writeEnvelopeHead(
  to: BackwardsWriter,
  apiVersion: string,
  kind: string,
  length: number,
): void {
  to.opening(2, length);
  to.nested(1, () => {
    to.string(2, kind);
    to.string(1, apiVersion);
  });
  to.raw(protobufMagic);
}

/** The empty contentEncoding and contentType. */
const envelopeTail = Uint8Array.of(0x1a, 0, 0x22, 0);

/** Visits only the fields that the object has, which are few of those that its type declares. */
function writeFields({ byProperty }: Message, object: JsonObject): void {
  const present: MessageField[] = [];
  for (const name in object) {
    const field = byProperty.get(name);
    if (field === undefined || (field.mark === 'inline' && present.includes(field))) continue;
    // An insertion sort puts the highest number first, because the writer goes backwards.
    let at = present.length;
    for (; at > 0; at--) {
      const before = present[at - 1];
      if (before === undefined || before.number > field.number) break;
      present[at] = before;
    }
    present[at] = field;
  }
  for (const field of present) writeField(field, object);
}

function writeField(field: MessageField, object: JsonObject): void {
  const { number, mark } = field;
  if (mark === 'inline') {
    const end = writer.length;
    writeFields(nestedMessage(field), object);
    if (writer.length > end) writer.opening(number, writer.length - end);
    return;
  }
  const value = object[field.name];
  if (value === undefined || value === null) return;
  if (mark === 'list') {
    const items = Array.isArray(value) ? value : [];
    for (let i = items.length - 1; i >= 0; i--) writeValue(field, number, items[i] ?? null);
  } else if (mark === 'map') {
    const map = isJsonObject(value) ? value : {};
    for (const key of Object.keys(map).reverse()) {
      const item = map[key];
      if (item === undefined) continue;
      const end = writer.length;
      writeValue(field, 2, item);
      writer.string(1, key);
      writer.opening(number, writer.length - end);
    }
  } else writeValue(field, number, value);
}

/** Writes one value of the field's type under the given number. Null is the zero value. */
function writeValue(field: MessageField, number: number, value: Json): void {
  const end = writer.length;
  switch (field.kind) {
    case 'string':
      writer.string(number, stringOrEmpty(value));
      return;
    case 'message': {
      const message = nestedMessage(field);
      const { form } = message;
      const fields = form === undefined || value === null ? value : form.toFields(value);
      if (isJsonObject(fields)) writeFields(message, fields);
      break;
    }
    case 'json':
      writer.string(1, embeddedText(field, value));
      break;
    case 'bytes':
      writer.raw(Buffer.from(stringOrEmpty(value), 'base64'));
      break;
    case 'bool':
      writer.integer(number, value === true ? 1 : 0);
      return;
    case 'double':
      writer.double(number, Number(value));
      return;
    default:
      writer.integer(number, typeof value === 'number' || typeof value === 'bigint' ? value : 0);
      return;
  }
  writer.opening(number, writer.length - end);
}

/** FieldsV1 may be passed as JSON text, to avoid parsing it and serializing it again. */
function embeddedText({ type }: MessageField, value: Json): string {
  if (typeof value === 'string' && type === 'meta.v1.FieldsV1') return value;
  return type === 'runtime.RawExtension' ? goRawJson(value) : stringifyJson(value);
}
