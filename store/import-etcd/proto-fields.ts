// A schema-less protobuf reader for the few messages in etcd's WAL and snapshot files.
import type { Buffer } from 'node:buffer';

export interface ProtoField {
  readonly number: number;
  /** The value of a varint or fixed-width field. Undefined for a length-delimited field. */
  readonly value: bigint | undefined;
  readonly bytes: Buffer | undefined;
}

/** Throws if `message` is not valid protobuf. */
export function* readProtoFields(message: Buffer): Generator<ProtoField> {
  let offset = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = message[offset++];
      if (byte === undefined) break;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw new Error('truncated varint');
  };
  const take = (length: number): Buffer => {
    if (offset + length > message.length) throw new Error('truncated field');
    offset += length;
    return message.subarray(offset - length, offset);
  };
  while (offset < message.length) {
    const tag = Number(varint());
    const number = Math.floor(tag / 8);
    if (number === 0) throw new Error('invalid field number 0');
    if (tag % 8 === 0) yield { number, value: varint(), bytes: undefined };
    else if (tag % 8 === 1) yield { number, value: take(8).readBigUInt64LE(), bytes: undefined };
    else if (tag % 8 === 2) yield { number, value: undefined, bytes: take(Number(varint())) };
    else if (tag % 8 === 5)
      yield { number, value: BigInt(take(4).readUInt32LE()), bytes: undefined };
    else throw new Error(`unsupported wire type ${tag % 8}`);
  }
}

/** Maps each field number to its last occurrence. */
export function fieldMap(message: Buffer): ReadonlyMap<number, ProtoField> {
  return new Map([...readProtoFields(message)].map((field) => [field.number, field]));
}

export const getNumberField = (fields: ReadonlyMap<number, ProtoField>, number: number): number =>
  Number(fields.get(number)?.value ?? 0n);
