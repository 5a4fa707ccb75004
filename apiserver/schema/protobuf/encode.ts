// Encodes objects as application/vnd.kubernetes.protobuf. Fields without a descriptor are omitted,
// as are the zeros that Go writes for unset fields, which readers treat as absent.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import type { Incremental } from '../../apimachinery/incremental.js';
import { embeddedJson, plainForms } from './well-known-types.js';
import {
  isMessage,
  messageNameOf,
  getMessageDescriptor,
  protobufMagic,
  type FieldMark,
} from './descriptors.js';
import { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.js';

/** Writes a field with its tag; null is its zero value. */
type WriteField = (out: BackwardsWriter, number: number, value: Json) => void;

/** A nested message. `form` converts a JSON scalar to its fields. */
interface Nested {
  readonly message: Message;
  readonly form: (typeof plainForms)[string] | undefined;
}

interface Field {
  readonly name: string;
  readonly number: number;
  readonly mark: FieldMark | undefined;
  readonly write: WriteField;
  /** The message of an `inline` field. */
  readonly inner: Message | undefined;
  readonly nested: Nested | undefined;
}

/** Highest number first: the writer goes backwards. */
type Message = readonly Field[];

const writer = new BackwardsWriter(64 * 1024);
const messages = new Map<string, Message>();

/** An encoded object without its envelope. */
export interface Encoded {
  readonly apiVersion: string;
  readonly kind: string;
  readonly message: Uint8Array;
}

/** Returns undefined if the kind has no protobuf encoding. */
export function encodeObject(object: JsonObject): Encoded | undefined {
  // Legacy discovery documents have no apiVersion.
  const [apiVersion = '', kind = ''] = [object['apiVersion'], object['kind']].map(stringOrEmpty);
  const name = messageNameOf(apiVersion, kind);
  return name === undefined ? undefined : { apiVersion, kind, message: encodeAs(name, object) };
}

/** The incremental form of `encodeObject`, for large objects. */
export function* encodeInSteps(object: JsonObject): Incremental<Encoded | undefined> {
  const [apiVersion = '', kind = ''] = [object['apiVersion'], object['kind']].map(stringOrEmpty);
  const name = messageNameOf(apiVersion, kind);
  if (name === undefined) return undefined;
  const out = new BackwardsWriter(bytesPerStep);
  yield* writeInSteps({ out, lengthAtYield: 0 }, messageOf(name), object);
  return { apiVersion, kind, message: out.take() };
}

/** The bytes encoded per step, which take a few milliseconds. */
const bytesPerStep = 64 * 1024;

interface WriteState {
  readonly out: BackwardsWriter;
  lengthAtYield: number;
}

function* writeInSteps(state: WriteState, message: Message, object: JsonObject): Incremental<void> {
  const { out } = state;
  for (const field of message) {
    const { inner, mark, name, nested, number } = field;
    const value = object[name];
    if (inner !== undefined) {
      const end = out.length;
      yield* writeInSteps(state, inner, object);
      if (out.length > end) out.opening(number, out.length - end);
    } else if (value === undefined || value === null) continue;
    else if (mark === 'list' && Array.isArray(value))
      for (let i = value.length - 1; i >= 0; i--)
        yield* writeValue(state, field, number, value[i] ?? null);
    else if (mark === 'map' && isJsonObject(value))
      for (const key of Object.keys(value).reverse()) {
        const end = out.length;
        yield* writeValue(state, field, 2, value[key] ?? null);
        out.string(1, key);
        out.opening(number, out.length - end);
      }
    else if (mark === undefined && nested) yield* writeValue(state, field, number, value);
    else writeField(out, field, value);
  }
}

function* writeValue(
  state: WriteState,
  { nested, write }: Field,
  number: number,
  value: Json,
): Incremental<void> {
  const { out } = state;
  if (nested === undefined) write(out, number, value);
  else {
    const end = out.length;
    const fields = fieldsOf(nested, value);
    if (fields !== undefined) yield* writeInSteps(state, nested.message, fields);
    out.opening(number, out.length - end);
  }
  if (out.length - state.lengthAtYield < bytesPerStep) return;
  state.lengthAtYield = out.length;
  yield;
}

const stringOrEmpty = (value: Json | undefined): string => (typeof value === 'string' ? value : '');

/** Wraps an encoded object in its envelope. */
export function bodyOf({ apiVersion, kind, message }: Encoded): Uint8Array {
  const { head, tail } = envelopeOf(apiVersion, kind, message.length);
  return Buffer.concat([head, message, tail]);
}

/** `name` is a descriptor name, such as `meta.v1.ListMeta`. */
export function encodeAs(name: string, object: JsonObject): Uint8Array {
  writer.clear();
  writeFields(writer, messageOf(name), object);
  return writer.take();
}

export interface Envelope {
  readonly head: Uint8Array;
  readonly tail: Uint8Array;
}

/** Returns the runtime.Unknown bytes that precede and follow a message of `length` bytes. */
export function envelopeOf(apiVersion: string, kind: string, length: number): Envelope {
  writer.clear();
  writer.opening(2, length);
  writer.nested(1, () => {
    writer.string(2, kind);
    writer.string(1, apiVersion);
  });
  writer.raw(protobufMagic);
  return { head: writer.take(), tail: envelopeTail };
}

/** The empty contentEncoding and contentType. */
const envelopeTail = Uint8Array.of(0x1a, 0, 0x22, 0);

function messageOf(name: string): Message {
  const known = messages.get(name);
  if (known !== undefined) return known;
  const fields: Field[] = [];
  // Register before resolving the fields, because messages can be recursive.
  messages.set(name, fields);
  for (const [field, [number, type, mark]] of Object.entries(getMessageDescriptor(name) ?? {})) {
    const inner = mark === 'inline' ? messageOf(type) : undefined;
    fields.push({ name: field, number, mark, inner, write: writeOf(type), nested: nestedOf(type) });
  }
  fields.sort((a, b) => b.number - a.number);
  return fields;
}

function writeFields(out: BackwardsWriter, message: Message, object: JsonObject): void {
  for (const field of message) {
    if (field.inner !== undefined) {
      const end = out.length;
      writeFields(out, field.inner, object);
      if (out.length > end) out.opening(field.number, out.length - end);
      continue;
    }
    const value = object[field.name];
    if (value !== undefined && value !== null) writeField(out, field, value);
  }
}

function writeField(out: BackwardsWriter, { number, mark, write }: Field, value: Json): void {
  if (mark === 'list') {
    const items = Array.isArray(value) ? value : [];
    for (let i = items.length - 1; i >= 0; i--) write(out, number, items[i] ?? null);
  } else if (mark === 'map') {
    const map = isJsonObject(value) ? value : {};
    for (const key of Object.keys(map).reverse()) {
      const end = out.length;
      write(out, 2, map[key] ?? null);
      out.string(1, key);
      out.opening(number, out.length - end);
    }
  } else write(out, number, value);
}

const writeInteger: WriteField = (out, number, value) => {
  out.integer(number, typeof value === 'number' || typeof value === 'bigint' ? value : 0);
};

const scalars: Readonly<Record<string, WriteField>> = {
  string: (out, number, value) => {
    out.string(number, stringOrEmpty(value));
  },
  bytes: (out, number, value) => {
    const bytes = Buffer.from(stringOrEmpty(value), 'base64');
    out.raw(bytes);
    out.opening(number, bytes.length);
  },
  bool: (out, number, value) => {
    out.integer(number, value === true ? 1 : 0);
  },
  double: (out, number, value) => {
    out.double(number, Number(value));
  },
  int32: writeInteger,
  int64: writeInteger,
};

const nestedOf = (type: string): Nested | undefined =>
  isMessage(type) && !embeddedJson.types.has(type)
    ? { message: messageOf(type), form: plainForms[type] }
    : undefined;

function writeOf(type: string): WriteField {
  const scalar = scalars[type];
  if (scalar !== undefined) return scalar;
  if (!isMessage(type)) throw new Error(`protobuf table: unknown type ${type}`);
  if (embeddedJson.types.has(type)) return embeddedWriter(type);
  const nested = { message: messageOf(type), form: plainForms[type] };
  return (out, number, value) => {
    const end = out.length;
    const fields = fieldsOf(nested, value);
    if (fields !== undefined) writeFields(out, nested.message, fields);
    out.opening(number, out.length - end);
  };
}

function fieldsOf({ form }: Nested, value: Json): JsonObject | undefined {
  const fields = form === undefined || value === null ? value : form.toFields(value);
  return isJsonObject(fields) ? fields : undefined;
}

const embeddedWriter =
  (type: string): WriteField =>
  (out, number, value) => {
    const end = out.length;
    out.string(1, embeddedJson.textOf(type, value));
    out.opening(number, out.length - end);
  };
