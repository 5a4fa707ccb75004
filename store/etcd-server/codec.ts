// The protobuf codec for etcd's messages, shared by the server and the client. It is table-driven,
// because protobufjs represents 64-bit integers as objects, which would need another pass over each
// message. Tests compare the two encoders byte for byte.
//
// Decoding fills in zero values, so only message and oneof fields can be absent. Encoding accepts
// partial messages. 64-bit IDs are bigints, and counters are numbers that must be safe integers.
// Enums are numbers, and unknown values are preserved. Unknown fields are skipped.
import assert from 'node:assert/strict';
import { decodeWireString, WireReader, wireType } from '../../runtime/protobuf/wire-reader.ts';
import { BackwardsWriter } from '../../runtime/protobuf/wire-writer.ts';
import type { Messages, Methods } from './messages.ts';
import {
  schema,
  type ProtoFieldDescriptor,
  type ProtoMessageDescriptor,
  type RpcMethodDescriptor,
} from './schema.ts';

type Scalar = Uint8Array | string | number | bigint | boolean | undefined;
type PartialValue<T> = T extends Scalar ? T : PartialMessage<T>;

export type PartialMessage<T> = {
  readonly [K in keyof T]?: T[K] extends readonly (infer U)[]
    ? readonly PartialValue<U>[]
    : PartialValue<T[K]>;
};

export interface MessageType<T> {
  readonly name: string;
  readonly fields: readonly ProtoFieldDescriptor[];
  encode(message: PartialMessage<T>): Buffer;
  /** Bytes fields are views into `bytes`. Throws a WireError for malformed input. */
  decode(bytes: Uint8Array): T;
}

export interface MethodType<Request, Response> extends Omit<
  RpcMethodDescriptor,
  'request' | 'response'
> {
  readonly request: MessageType<Request>;
  readonly response: MessageType<Response>;
}

type Value = Scalar | Struct | readonly (Scalar | Struct)[];
interface Struct {
  [field: string]: Value;
}

interface FieldCoder {
  readonly read: (reader: WireReader, into: Struct) => void;
  readonly write: (writer: BackwardsWriter, value: Value) => void;
  readonly name: string;
}

interface Coder {
  readonly byTag: ReadonlyMap<number, FieldCoder>;
  /** In descending field number order, because the writer fills its buffer backwards. */
  readonly backwards: readonly FieldCoder[];
  readonly empty: Struct;
  readonly lists: readonly string[];
}

const coders = new Map<string, Coder>();
const writer = new BackwardsWriter(2 ** 14);

export function messageType<Name extends keyof Messages>(name: Name): MessageType<Messages[Name]> {
  // Safe because Messages is derived from the schema.
  return untypedMessage(name) as MessageType<Messages[Name]>;
}

export function methodType<Path extends keyof Methods>(
  path: Path,
): MethodType<Methods[Path][0], Methods[Path][1]> {
  const descriptor = schema.methods.get(`/${path}`);
  assert(descriptor, `unknown method ${path}`);
  return {
    ...descriptor,
    // Safe as in messageType.
    request: untypedMessage(descriptor.request) as MessageType<Methods[Path][0]>,
    // Safe as in messageType.
    response: untypedMessage(descriptor.response) as MessageType<Methods[Path][1]>,
  };
}

/** Returns a codec for a message name that is only known at run time, as in the JSON gateway. */
export function untypedMessage(name: string): MessageType<unknown> {
  const coder = getCoder(name);
  return {
    name,
    fields: getMessageSchema(name).fields,
    encode(message) {
      try {
        writeMessage(writer, coder, message);
        return writer.takeBuffer();
      } finally {
        writer.clear();
      }
    },
    decode: (bytes) => readMessage(new WireReader(bytes), coder),
  };
}

function getMessageSchema(name: string): ProtoMessageDescriptor {
  const descriptor = schema.messages.get(name);
  assert(descriptor, `unknown message ${name}`);
  return descriptor;
}

/**
 * Builds a coder on first use. It is cached before its fields, because messages can be recursive.
 */
function getCoder(name: string): Coder {
  const known = coders.get(name);
  if (known) return known;
  const byTag = new Map<number, FieldCoder>();
  const backwards: FieldCoder[] = [];
  const empty: Struct = {};
  const lists: string[] = [];
  const coder: Coder = { byTag, backwards, empty, lists };
  coders.set(name, coder);
  for (const field of getMessageSchema(name).fields) {
    const plain = plainCoders(field);
    const value = field.isRepeated ? listCoder(field, plain) : singleCoder(field, plain);
    backwards.unshift(value);
    byTag.set(field.number * 8 + plain.wireType, value);
    if (field.isRepeated && plain.wireType === wireType.varint)
      byTag.set(field.number * 8 + wireType.bytes, packedReader(field, plain));
    if (field.isRepeated) lists.push(field.name);
    else if (plain.zero !== undefined && !field.isOneof) empty[field.name] = plain.zero;
  }
  return coder;
}

/** Reads and writes one value of a field, without its tag. */
interface PlainCoder {
  readonly wireType: number;
  /** The default value, which is omitted on the wire. Undefined if the type has none. */
  readonly zero: Scalar;
  readonly read: (reader: WireReader) => Scalar | Struct;
  readonly write: (writer: BackwardsWriter, value: Value) => void;
}

const noBytes: Uint8Array = new Uint8Array(0);

function plainCoders(field: ProtoFieldDescriptor): PlainCoder {
  const { kind } = field;
  const unsigned = kind === 'uint64';
  const text = (value: Value): string =>
    typeof value === 'string' ? value : throwTypeMismatch(field, value);
  switch (kind) {
    case 'message':
      return messageCoder(field.type);
    case 'bytes':
      return {
        wireType: wireType.bytes,
        zero: noBytes,
        read: (reader) => reader.bytes(),
        write(to, value) {
          if (!(value instanceof Uint8Array)) throwTypeMismatch(field, value);
          to.raw(value);
          to.varint(value.length);
        },
      };
    case 'string':
      return {
        wireType: wireType.bytes,
        zero: '',
        read: (reader) => decodeWireString(reader.bytes()),
        write(to, value) {
          to.varint(to.utf8(text(value)));
        },
      };
    case 'bool':
      return {
        wireType: wireType.varint,
        zero: false,
        read: (reader) => reader.number() !== 0,
        write: (to, value) => {
          to.varint(value === true ? 1 : 0);
        },
      };
    case 'int64':
    case 'uint64':
      return field.isIdentity ? identityCoder(field, unsigned) : counterCoder(field, unsigned);
    case 'uint32':
      return counterCoder(field, true);
    case 'int32':
    case 'enum':
      return counterCoder(field, false);
    default:
      kind satisfies never;
      return assert.fail('unknown kind');
  }
}

function identityCoder(field: ProtoFieldDescriptor, unsigned: boolean): PlainCoder {
  return {
    wireType: wireType.varint,
    zero: 0n,
    read: (reader) => BigInt(unsigned ? reader.varint() : reader.signed()),
    write(to, value) {
      to.bigint(typeof value === 'bigint' ? value : throwTypeMismatch(field, value));
    },
  };
}

function counterCoder(field: ProtoFieldDescriptor, unsigned: boolean): PlainCoder {
  return {
    wireType: wireType.varint,
    zero: 0,
    read: (reader) => (unsigned ? reader.number() : Number(reader.signed())),
    write(to, value) {
      if (typeof value !== 'number') throwTypeMismatch(field, value);
      assert(Number.isSafeInteger(value), 'counter out of range');
      if (value < 0) to.bigint(BigInt(value));
      else to.varint(value);
    },
  };
}

function messageCoder(type: string): PlainCoder {
  let coder: Coder | undefined;
  const readContent = (reader: WireReader): Struct =>
    readMessage(reader, (coder ??= getCoder(type)));
  return {
    wireType: wireType.bytes,
    zero: undefined,
    read: (reader) => reader.nested(readContent),
    write(to, value) {
      coder ??= getCoder(type);
      const before = to.length;
      writeMessage(to, coder, value as Struct); // Safe because the field is typed as a message.
      to.varint(to.length - before);
    },
  };
}

function singleCoder(
  { name, number, isOneof }: ProtoFieldDescriptor,
  plain: PlainCoder,
): FieldCoder {
  const tag = number * 8 + plain.wireType;
  const { zero } = plain;
  const isZero = (value: Value): boolean =>
    !isOneof && (value === zero || (value instanceof Uint8Array && value.length === 0));
  return {
    name,
    read(reader, into) {
      into[name] = plain.read(reader);
    },
    write(to, value) {
      if (isZero(value)) return;
      plain.write(to, value);
      to.varint(tag);
    },
  };
}

function listCoder(field: ProtoFieldDescriptor, plain: PlainCoder): FieldCoder {
  const { name, number } = field;
  const packed = plain.wireType === wireType.varint;
  const tag = number * 8 + (packed ? wireType.bytes : plain.wireType);
  return {
    name,
    read(reader, into) {
      listIn(into, name).push(plain.read(reader));
    },
    write(to, value) {
      const list = value as readonly Value[]; // Safe because the field is typed as a list.
      if (list.length === 0) return;
      const before = to.length;
      for (let i = list.length - 1; i >= 0; i--) {
        plain.write(to, list[i]);
        if (!packed) to.varint(tag);
      }
      if (!packed) return;
      to.varint(to.length - before);
      to.varint(tag);
    },
  };
}

function packedReader(field: ProtoFieldDescriptor, plain: PlainCoder): FieldCoder {
  return {
    name: field.name,
    read(reader, into) {
      const list = listIn(into, field.name);
      const end = reader.number() + reader.at;
      while (reader.at < end) list.push(plain.read(reader));
    },
    write: () => assert.fail('read only'),
  };
}

function listIn(into: Struct, name: string): (Scalar | Struct)[] {
  return into[name] as (Scalar | Struct)[]; // Safe because readMessage initializes every list.
}

function readMessage(reader: WireReader, coder: Coder): Struct {
  // V8 would create a new hidden class for each field that is added to the result of a spread.
  const message: Struct = Object.assign({}, coder.empty);
  for (const name of coder.lists) message[name] = [];
  while (!reader.isAtEnd) {
    const tag = reader.number();
    const field = coder.byTag.get(tag);
    if (field) field.read(reader, message);
    else reader.skip(tag % 8);
  }
  return message;
}

function writeMessage(to: BackwardsWriter, coder: Coder, message: Struct): void {
  for (const field of coder.backwards) {
    const value = message[field.name];
    if (value !== undefined) field.write(to, value);
  }
}

function throwTypeMismatch(field: ProtoFieldDescriptor, value: unknown): never {
  throw new TypeError(`${field.name}: ${field.kind} expected, not ${typeof value}`);
}
