// Decodes application/vnd.kubernetes.protobuf bodies into the JSON that the same Go client would
// have sent. A message that represents a scalar, such as the IntOrString 0, is only sent when it is
// set, so its zero value is preserved.
import { badRequest } from '../../apimachinery/api-error.js';
import { setKey } from '../../apimachinery/json/util.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import type { Incremental } from '../../apimachinery/incremental.js';
import { embeddedJson, plainForms } from './well-known-types.js';
import {
  isMessage,
  messageNameOf,
  getMessageDescriptor,
  protobufMagic,
  type FieldMark,
} from './descriptors.js';
import {
  decodeWireString,
  WireError,
  WireReader,
  wireType,
} from '../../../runtime/protobuf/wire-reader.js';

interface Field {
  readonly name: string;
  readonly type: string;
  readonly mark: FieldMark | undefined;
  readonly keepsZero: boolean;
}

type Message = ReadonlyMap<number, Field>;

const maxDepth = 100;
/** The bytes decoded per step, which take a few milliseconds in the worst case. */
const stepBytes = 32 * 1024;

export class ProtobufDecoder {
  readonly #messages = new Map<string, Message>();
  readonly #messageNameOf: typeof messageNameOf;

  /** @param nameOf returns the message name for an apiVersion and kind. */
  constructor(nameOf = messageNameOf) {
    this.#messageNameOf = nameOf;
  }

  /** One object with apiVersion and kind. Throws 400. */
  decode(body: Uint8Array): JsonObject {
    const steps = this.decodeInSteps(body);
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  }

  /** The incremental form of `decode`, for large bodies. */
  *decodeInSteps(body: Uint8Array): Incremental<JsonObject> {
    if (protobufMagic.some((byte, index) => body[index] !== byte)) {
      throw badRequest(
        `provided data does not appear to be a protobuf message, expected prefix [${protobufMagic.join(' ')}]`,
      );
    }
    try {
      return yield* this.#decodeUnknown(body.subarray(protobufMagic.length));
    } catch (error) {
      if (error instanceof WireError) throw badRequest(error.message);
      throw error;
    }
  }

  /** Decodes the runtime.Unknown envelope and the message in it. */
  *#decodeUnknown(body: Uint8Array): Incremental<JsonObject> {
    const { apiVersion, kind, raw } = readEnvelope(body);
    const name = this.#messageNameOf(apiVersion, kind);
    const message = name === undefined ? undefined : this.#find(name);
    if (message === undefined) {
      throw badRequest(
        `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in protobuf`,
      );
    }
    const object =
      raw.length > stepBytes
        ? yield* this.#objectInSteps(raw, message, 0)
        : this.#object(raw, message, 0);
    return { apiVersion, kind, ...object };
  }

  #find(name: string): Message | undefined {
    const known = this.#messages.get(name);
    if (known !== undefined) return known;
    const rows = getMessageDescriptor(name);
    if (rows === undefined) return undefined;
    const message = new Map(
      Object.entries(rows).map(([field, [number, type, mark]]) => [
        number,
        { name: field, type, mark, keepsZero: mark === 'keep' || isMessage(type) },
      ]),
    );
    this.#messages.set(name, message);
    return message;
  }

  #object(bytes: Uint8Array, message: Message, depth: number): JsonObject {
    if (depth > maxDepth) throw new WireError('nested too deeply');
    const reader = new WireReader(bytes);
    const object: JsonObject = {};
    while (!reader.isAtEnd) {
      const { field: number, wire } = reader.tag();
      const field = message.get(number);
      if (field === undefined) reader.skip(wire);
      else this.#readField(reader, wire, field, object, depth);
    }
    return object;
  }

  *#objectInSteps(bytes: Uint8Array, message: Message, depth: number): Incremental<JsonObject> {
    if (depth > maxDepth) throw new WireError('nested too deeply');
    const reader = new WireReader(bytes);
    const object: JsonObject = {};
    let nextStep = stepBytes;
    while (!reader.isAtEnd) {
      const { field: number, wire } = reader.tag();
      const field = message.get(number);
      if (field === undefined) reader.skip(wire);
      else if (wire === wireType.bytes && field.mark !== 'map' && isMessage(field.type)) {
        const part = reader.bytes();
        const value =
          part.length > stepBytes
            ? yield* this.#largeMessage(part, field.type, depth + 1)
            : this.#message(part, field.type, depth + 1);
        putField(object, field, value);
      } else this.#readField(reader, wire, field, object, depth);
      if (reader.at < nextStep) continue;
      nextStep = reader.at + stepBytes;
      yield;
    }
    return object;
  }

  *#largeMessage(bytes: Uint8Array, type: string, depth: number): Incremental<Json | undefined> {
    const message = this.#find(type);
    // Messages that represent scalars are decoded in one step.
    if (message === undefined || embeddedJson.types.has(type) || plainForms[type] !== undefined)
      return this.#message(bytes, type, depth);
    return yield* this.#objectInSteps(bytes, message, depth);
  }

  #readField(
    reader: WireReader,
    wire: number,
    field: Field,
    object: JsonObject,
    depth: number,
  ): void {
    const { name, type, mark } = field;
    if (mark === 'map') this.#readEntry(reader.bytes(), type, mapAt(object, name), depth);
    else putField(object, field, this.#value(reader, wire, type, depth));
  }

  #readEntry(bytes: Uint8Array, type: string, map: JsonObject, depth: number): void {
    const reader = new WireReader(bytes);
    let key = '';
    let value: Json | undefined;
    while (!reader.isAtEnd) {
      const { field, wire } = reader.tag();
      if (field === 1) key = decodeWireString(reader.bytes());
      else if (field === 2) value = this.#value(reader, wire, type, depth);
      else reader.skip(wire);
    }
    setKey(map, key, value ?? (type === 'string' || type === 'bytes' ? '' : null));
  }

  /** Returns undefined for a message that means unset, such as an empty time. */
  #value(reader: WireReader, wire: number, type: string, depth: number): Json | undefined {
    switch (type) {
      case 'int32':
      case 'int64':
        return jsonNumber(reader.signed());
      case 'uint32':
      case 'uint64':
        return jsonNumber(reader.varint());
      case 'bool':
        return Number(reader.varint()) !== 0;
      case 'double':
        return reader.double();
    }
    if (wire !== wireType.bytes) throw new WireError(`wrong wireType = ${wire}`);
    const bytes = reader.bytes();
    if (type === 'string') return decodeWireString(bytes);
    if (type === 'bytes') return Buffer.from(bytes).toString('base64');
    return this.#message(bytes, type, depth + 1);
  }

  #message(bytes: Uint8Array, type: string, depth: number): Json | undefined {
    const message = this.#find(type);
    if (message === undefined) throw new WireError(`unknown message ${type}`);
    if (embeddedJson.types.has(type)) return embeddedJson.read(bytes);
    const object = this.#object(bytes, message, depth);
    const plain = plainForms[type];
    return plain === undefined ? object : plain.toJson(object);
  }
}

function putField(object: JsonObject, field: Field, value: Json | undefined): void {
  const { name, mark, keepsZero } = field;
  if (mark === 'list') listAt(object, name).push(value ?? null);
  else if (mark === 'inline') Object.assign(object, value);
  else if (value !== undefined && (keepsZero || !isZero(value))) setKey(object, name, value);
}

function readEnvelope(body: Uint8Array): { apiVersion: string; kind: string; raw: Uint8Array } {
  const envelope = new WireReader(body);
  let [apiVersion, kind, raw] = ['', '', new Uint8Array(0)];
  while (!envelope.isAtEnd) {
    const { field, wire } = envelope.tag();
    if (field === 1) {
      const type = new WireReader(envelope.bytes());
      while (!type.isAtEnd) {
        const inner = type.tag();
        if (inner.field === 1) apiVersion = decodeWireString(type.bytes());
        else if (inner.field === 2) kind = decodeWireString(type.bytes());
        else type.skip(inner.wire);
      }
    } else if (field === 2) raw = new Uint8Array(envelope.bytes());
    else envelope.skip(wire);
  }
  return { apiVersion, kind, raw };
}

const jsonNumber = (value: number | bigint): number | bigint => {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
};

const isZero = (value: Json): boolean => value === '' || value === 0 || value === false;

function listAt(object: JsonObject, name: string): Json[] {
  const list = object[name];
  if (Array.isArray(list)) return list;
  const created: Json[] = [];
  object[name] = created;
  return created;
}

function mapAt(object: JsonObject, name: string): JsonObject {
  const map = object[name];
  if (typeof map === 'object' && map !== null && !Array.isArray(map)) return map;
  const created: JsonObject = {};
  object[name] = created;
  return created;
}
