// Converts etcd messages to and from the JSON of etcd's gRPC gateway: .proto field names, 64-bit
// integers as strings, bytes in base64, enums by name, and zero values omitted. Input may also use
// lowerCamelCase names, JSON numbers for integers and enums, and null. Unknown fields are ignored.
import { CallError, statusCode } from '../handler-types.ts';
import { untypedMessage } from '../codec.ts';
import { schema, type ProtoFieldDescriptor } from '../schema.ts';

interface Struct {
  readonly [name: string]: unknown;
}

/** `message` may be a partial message of type `name`. */
export function messageToJson(name: string, message: unknown): Struct {
  const from = message as Struct; // Safe because `name` is a message type.
  const json: Record<string, unknown> = {};
  for (const field of fieldsOf(name)) {
    const value = from[field.name];
    if (value === undefined) continue;
    if (field.isRepeated) {
      const list = value as readonly unknown[]; // Safe because the field is repeated.
      if (list.length > 0) json[field.name] = list.map((each) => valueToJson(field, each));
    } else if (field.isOneof || !isZero(value)) {
      json[field.name] = valueToJson(field, value);
    }
  }
  return json;
}

function isZero(value: unknown): boolean {
  if (value instanceof Uint8Array) return value.length === 0;
  return value === 0 || value === 0n || value === '' || value === false;
}

function valueToJson(field: ProtoFieldDescriptor, value: unknown): unknown {
  switch (field.kind) {
    case 'message':
      return messageToJson(field.type, value);
    case 'bytes': {
      // Safe because the field kind is bytes.
      const { buffer, byteOffset, byteLength } = value as Uint8Array;
      return Buffer.from(buffer, byteOffset, byteLength).toString('base64');
    }
    case 'int64':
    case 'uint64':
      return String(value);
    case 'enum':
      return enumName(field.type, Number(value)) ?? value;
    default:
      return value;
  }
}

function enumName(type: string, number: number): string | undefined {
  const values = Object.entries(schema.enums.get(type) ?? {});
  return values.find(([, each]) => each === number)?.[0];
}

/**
 * Returns a complete message with defaults filled in.
 * @throws CallError (InvalidArgument) if the JSON does not match the message type.
 */
export function messageFromJson(name: string, json: unknown): unknown {
  const type = untypedMessage(name);
  const partial = parseStruct(name, json ?? {});
  try {
    return type.decode(type.encode(partial));
  } catch (error) {
    throw invalidArgumentError(`${name}: ${String(error)}`);
  }
}

function parseStruct(name: string, json: unknown): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw invalidArgumentError(`${name} must be a JSON object`);
  const fields = fieldsByJsonName(name);
  const partial: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(json)) {
    const field = fields.get(key);
    if (field === undefined || value === null) continue;
    partial[field.name] = field.isRepeated ? parseList(field, value) : parseValue(field, value);
  }
  return partial;
}

function parseList(field: ProtoFieldDescriptor, json: unknown): unknown[] {
  if (!Array.isArray(json)) throw invalidArgumentError(`${field.name} must be a list`);
  return json.map((each: unknown) => parseValue(field, each));
}

function parseValue(field: ProtoFieldDescriptor, json: unknown): unknown {
  switch (field.kind) {
    case 'message':
      return parseStruct(field.type, json);
    case 'bytes':
      return parseBytes(field, json);
    case 'string':
      if (typeof json !== 'string') throw invalidArgumentError(`${field.name} must be a string`);
      return json;
    case 'bool':
      if (typeof json !== 'boolean')
        throw invalidArgumentError(`${field.name} must be true or false`);
      return json;
    case 'enum':
      return parseEnum(field, json);
    default:
      return parseInteger(field, json);
  }
}

/** Accepts standard and URL-safe base64, with or without padding. */
function parseBytes({ name }: ProtoFieldDescriptor, json: unknown): Uint8Array {
  const text = typeof json === 'string' ? json.replace(/={1,2}$/, '') : undefined;
  if (text === undefined || !/^[\w+/-]*$/.test(text) || text.length % 4 === 1)
    throw invalidArgumentError(`${name} must be bytes in base64`);
  return Buffer.from(text, 'base64');
}

function parseEnum({ name, type }: ProtoFieldDescriptor, json: unknown): number {
  if (typeof json === 'number' && Number.isInteger(json)) return json;
  const numbers = schema.enums.get(type) ?? {};
  const number =
    typeof json === 'string' && Object.hasOwn(numbers, json) ? numbers[json] : undefined;
  if (number === undefined)
    throw invalidArgumentError(`unknown value ${JSON.stringify(json)} for ${name}`);
  return number;
}

const limits = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
} as const;

function parseInteger(field: ProtoFieldDescriptor, json: unknown): number | bigint {
  const text = typeof json === 'number' ? String(json) : json;
  if (typeof text !== 'string' || !/^-?\d{1,20}$/.test(text))
    throw invalidArgumentError(`${field.name} must be an integer`);
  const number = BigInt(text);
  // Safe because parseValue handles the other kinds.
  const [min, max] = limits[field.kind as keyof typeof limits];
  if (number < min || number > max) throw invalidArgumentError(`${field.name} is out of range`);
  if (field.isIdentity) return number;
  // Clients send the largest int64 for "no limit". No revision, count or TTL reaches 2^53, so the
  // nearest safe integer has the same effect.
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(number), Number.MAX_SAFE_INTEGER));
}

const byJsonName = new Map<string, ReadonlyMap<string, ProtoFieldDescriptor>>();

function fieldsByJsonName(name: string): ReadonlyMap<string, ProtoFieldDescriptor> {
  let fields = byJsonName.get(name);
  if (!fields) {
    fields = new Map(
      fieldsOf(name).flatMap((field) => [
        [field.name, field],
        [camelCase(field.name), field],
      ]),
    );
    byJsonName.set(name, fields);
  }
  return fields;
}

function camelCase(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

function fieldsOf(name: string): readonly ProtoFieldDescriptor[] {
  return untypedMessage(name).fields;
}

function invalidArgumentError(message: string): CallError {
  return new CallError(statusCode.invalidArgument, message);
}
