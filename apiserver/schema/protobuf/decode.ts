// Decodes application/vnd.kubernetes.protobuf bodies into the JSON that the same Go client would
// have sent. A message that represents a scalar, such as the IntOrString 0, is only sent when it is
// set, so its zero value is preserved.
import { badRequest } from '../../apimachinery/api-error.ts';
import { parseJson, setKey } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { WireError, WireReader, wireType } from '../../../runtime/protobuf/wire-reader.ts';
import { messageNameOf, protobufMagic } from './descriptors.ts';
import { getMessage, nestedMessage, type Message, type MessageField } from './message.ts';

const maxDepth = 100;

/** A Go string can hold any bytes, but a JSON string only Unicode. */
class ObjectReader extends WireReader {
  /** The names of the fields in which bytes were replaced with U+FFFD. */
  readonly alteredFields = new Set<string>();

  text(field: MessageField): string {
    const text = this.validString();
    if (text === undefined) this.alteredFields.add(field.name);
    return text ?? this.string();
  }
}

interface DecodeOptions {
  /** Returns the message name for an apiVersion and kind. */
  readonly nameOf?: typeof messageNameOf;
  readonly warn?: ((message: string) => void) | undefined;
}

/**
 * Decodes one object, including its apiVersion and kind.
 * @throws ApiError 400 if the body is malformed or of an unknown kind.
 */
export function decodeProtobuf(
  body: Uint8Array,
  { nameOf = messageNameOf, warn }: DecodeOptions = {},
): JsonObject {
  if (protobufMagic.some((byte, index) => body[index] !== byte)) {
    throw badRequest(
      `provided data does not appear to be a protobuf message, expected prefix [${protobufMagic.join(' ')}]`,
    );
  }
  try {
    const { apiVersion, kind, raw } = readEnvelope(body.subarray(protobufMagic.length));
    const name = nameOf(apiVersion, kind);
    if (name === undefined) {
      throw badRequest(
        `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in protobuf`,
      );
    }
    const reader = new ObjectReader(raw);
    const message = getMessage(name);
    const object = readFields(reader, message, { apiVersion, kind }, 0);
    for (const field of reader.alteredFields) {
      if (kind === 'Secret' && field === 'stringData') moveStringDataToData(object, raw, message);
      else
        warn?.(`field "${field}" is not valid UTF-8; its invalid bytes were replaced with U+FFFD`);
    }
    return object;
  } catch (error) {
    if (error instanceof WireError) throw badRequest(error.message);
    throw error;
  }
}

/** Reads a Secret's `stringData` again, as the Base64 that `data` holds, so that no byte is lost. */
function moveStringDataToData(secret: JsonObject, raw: Uint8Array, message: Message): void {
  const byNumber = message.byNumber.map((field) =>
    field?.name === 'stringData' ? { ...field, name: 'data', kind: 'bytes' } : undefined,
  );
  delete secret['stringData'];
  readFields(new ObjectReader(raw), { ...message, byNumber }, secret, 0);
}

/** Reads the runtime.Unknown that wraps every object. */
function readEnvelope(body: Uint8Array): { apiVersion: string; kind: string; raw: Uint8Array } {
  const reader = new WireReader(body);
  const envelope = { apiVersion: '', kind: '', raw: body.subarray(0, 0) };
  const readTypeMeta = (): void => {
    while (!reader.isAtEnd) {
      const { field, wire } = reader.tag();
      if (field === 1) envelope.apiVersion = reader.string();
      else if (field === 2) envelope.kind = reader.string();
      else reader.skip(wire);
    }
  };
  while (!reader.isAtEnd) {
    const { field, wire } = reader.tag();
    if (field === 1) reader.nested(readTypeMeta);
    else if (field === 2) envelope.raw = reader.bytes();
    else reader.skip(wire);
  }
  return envelope;
}

/** Adds the fields of a message to `object` and returns it. */
function readFields(
  reader: ObjectReader,
  { byNumber }: Message,
  object: JsonObject,
  depth: number,
): JsonObject {
  if (depth > maxDepth) throw new WireError('nested too deeply');
  while (!reader.isAtEnd) {
    const { field: number, wire } = reader.tag();
    const field = byNumber[number];
    if (field === undefined) reader.skip(wire);
    else if (field.mark === 'map') readEntry(reader, field, object, depth);
    else putField(object, field, readValue(reader, wire, field, depth));
  }
  return object;
}

function putField(object: JsonObject, field: MessageField, value: Json | undefined): void {
  const { name, mark, kind } = field;
  if (mark === 'list') {
    const list = object[name];
    if (Array.isArray(list)) list.push(value ?? null);
    else object[name] = [value ?? null];
  } else if (mark === 'inline') Object.assign(object, value);
  else if (value === '' || value === 0 || value === false) {
    // Go also sends zeros for unset fields. A zero is kept only where it must have been set.
    if (mark === 'keep' || kind === 'message' || kind === 'json') object[name] = value;
  } else if (value !== undefined) object[name] = value;
}

function readEntry(
  reader: ObjectReader,
  field: MessageField,
  object: JsonObject,
  depth: number,
): void {
  let key = '';
  let value: Json | undefined;
  reader.nested(() => {
    while (!reader.isAtEnd) {
      const { field: number, wire } = reader.tag();
      // A map entry is a message with the key in field 1 and the value in field 2.
      if (number === 1) key = reader.text(field);
      else if (number === 2) value = readValue(reader, wire, field, depth);
      else reader.skip(wire);
    }
  });
  const map = (object[field.name] ??= {});
  const zero = field.kind === 'string' || field.kind === 'bytes' ? '' : null;
  if (isJsonObject(map)) setKey(map, key, value ?? zero);
}

/** Returns undefined for a message that means unset, such as an empty time. */
function readValue(
  reader: ObjectReader,
  wire: number,
  field: MessageField,
  depth: number,
): Json | undefined {
  const { kind } = field;
  if (kind === 'int32' || kind === 'int64') {
    const integer = reader.signed();
    return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
  }
  if (kind === 'bool') return reader.number() !== 0;
  if (kind === 'double') {
    const double = reader.double();
    return Number.isFinite(double) ? double : null;
  }
  if (wire !== wireType.bytes) throw new WireError(`wrong wireType = ${wire}`);
  if (kind === 'string') return reader.text(field);
  if (kind === 'bytes') return reader.string('base64');
  if (kind === 'json') return reader.nested(() => readEmbeddedJson(reader, field));
  return readMessage(reader, nestedMessage(field), depth + 1);
}

function readMessage(reader: ObjectReader, message: Message, depth: number): Json | undefined {
  const object = reader.nested(() => readFields(reader, message, {}, depth));
  return message.form === undefined ? object : message.form.toJson(object);
}

function readEmbeddedJson(reader: ObjectReader, field: MessageField): Json | undefined {
  let value: Json | undefined;
  while (!reader.isAtEnd) {
    const { field: number, wire } = reader.tag();
    if (number === 1) value = parseEmbeddedJson(reader.text(field));
    else reader.skip(wire);
  }
  return value;
}

function parseEmbeddedJson(text: string): Json {
  try {
    return parseJson(text);
  } catch {
    throw new WireError('embedded JSON is malformed');
  }
}
