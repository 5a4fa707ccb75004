// Reads the fields of the few protobuf messages in etcd's WAL and snapshot files.
import { Buffer } from 'node:buffer';
import { WireReader, wireType } from '../../runtime/protobuf/wire-reader.ts';

export interface ProtoField {
  readonly number: number;
  /** The value of a varint field. */
  readonly value?: bigint;
  readonly bytes?: Buffer;
}

/** Throws if `message` is not valid protobuf. */
export function* readProtoFields(message: Buffer): Generator<ProtoField> {
  const reader = new WireReader(message);
  while (!reader.isAtEnd) {
    const { field: number, wire } = reader.tag();
    if (number === 0) throw new Error('invalid field number 0');
    if (wire === wireType.varint) yield { number, value: BigInt(reader.varint()) };
    else if (wire === wireType.bytes) {
      const { buffer, byteOffset, length } = reader.bytes();
      yield { number, bytes: Buffer.from(buffer, byteOffset, length) };
    } else {
      reader.skip(wire);
      yield { number };
    }
  }
}

/** Maps each field number to its last occurrence. */
export function fieldMap(message: Buffer): ReadonlyMap<number, ProtoField> {
  return new Map([...readProtoFields(message)].map((field) => [field.number, field]));
}

export const getNumberField = (fields: ReadonlyMap<number, ProtoField>, number: number): number =>
  Number(fields.get(number)?.value ?? 0n);
