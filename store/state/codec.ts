// Encodes and decodes mvccpb.KeyValue, leasepb.Lease and etcdserverpb.AlarmMember exactly as etcd's
// generated Go code does: fields in order and zero values omitted. HashKV and backups depend on
// these exact bytes.
import assert from 'node:assert/strict';
import type { AlarmType, KeyValue } from '../kv.js';

const noBytes: Uint8Array = new Uint8Array(0);
/** Tag bytes: field number << 3 | wire type (0 varint, 2 length-delimited). */
const tag = {
  key: 0x0a,
  create: 0x10,
  mod: 0x18,
  version: 0x20,
  value: 0x2a,
  lease: 0x30,
} as const;

export function encodeKeyValue(kv: KeyValue): Uint8Array {
  const { key, value, createRevision, modRevision, version, lease } = kv;
  const size =
    sizeOfBytes(key) +
    sizeOfCounter(createRevision) +
    sizeOfCounter(modRevision) +
    sizeOfCounter(version) +
    sizeOfBytes(value) +
    (lease === 0n ? 0 : 1 + sizeOfInt64(lease));
  // Avoid Node's buffer pool: the in-memory backend retains the value, which would pin a whole
  // slab.
  const out = Buffer.allocUnsafeSlow(size);
  let offset = writeBytes(out, 0, tag.key, key);
  offset = writeCounter(out, offset, tag.create, createRevision);
  offset = writeCounter(out, offset, tag.mod, modRevision);
  offset = writeCounter(out, offset, tag.version, version);
  offset = writeBytes(out, offset, tag.value, value);
  if (lease !== 0n) offset = writeInt64(out, offset, tag.lease, lease);
  assert(offset === size, 'row size');
  return out;
}

/** The result's key and value are views of `bytes`. */
export function decodeKeyValue(bytes: Uint8Array): KeyValue {
  const reader = new FieldReader(bytes);
  let key = noBytes;
  let value = noBytes;
  let createRevision = 0;
  let modRevision = 0;
  let version = 0;
  let lease = 0n;
  while (!reader.done) {
    switch (reader.byte()) {
      case tag.key:
        key = reader.bytes();
        break;
      case tag.create:
        createRevision = reader.counter();
        break;
      case tag.mod:
        modRevision = reader.counter();
        break;
      case tag.version:
        version = reader.counter();
        break;
      case tag.value:
        value = reader.bytes();
        break;
      case tag.lease:
        lease = reader.int64();
        break;
      default:
        assert.fail('unknown field in a KeyValue row');
    }
  }
  return { key, value, createRevision, modRevision, version, lease };
}

/** Returns the key-value of a delete event, which has only a key and a revision. */
export function tombstoneKeyValue(key: Uint8Array, modRevision: number): KeyValue {
  return { key, value: noBytes, createRevision: 0, modRevision, version: 0, lease: 0n };
}

/** Returns the protobuf tag and length that precede the key in a stored tombstone. */
export function tombstonePrefix(keyLength: number): Uint8Array {
  const prefix = new Uint8Array(1 + sizeOfVarint(keyLength));
  prefix[0] = tag.key;
  writeVarint(prefix, 1, keyLength);
  return prefix;
}

export interface LeaseRecord {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The remaining TTL at the last checkpoint, or 0 if there is none. */
  readonly remainingSeconds: number;
}

export function encodeLeaseKey(id: bigint): Uint8Array {
  const key = Buffer.allocUnsafe(8);
  key.writeBigInt64BE(id);
  return key;
}

export function encodeLease(row: LeaseRecord): Uint8Array {
  const out = Buffer.allocUnsafe(33);
  let offset = row.id === 0n ? 0 : writeInt64(out, 0, 0x08, row.id);
  offset = writeCounter(out, offset, 0x10, row.ttlSeconds);
  offset = writeCounter(out, offset, 0x18, row.remainingSeconds);
  return out.subarray(0, offset);
}

export function decodeLease(bytes: Uint8Array): LeaseRecord {
  const reader = new FieldReader(bytes);
  let id = 0n;
  let ttlSeconds = 0;
  let remainingSeconds = 0;
  while (!reader.done) {
    const field = reader.byte();
    if (field === 0x08) id = reader.int64();
    else if (field === 0x10) ttlSeconds = reader.counter();
    else if (field === 0x18) remainingSeconds = reader.counter();
    else assert.fail('unknown field in a Lease row');
  }
  return { id, ttlSeconds, remainingSeconds };
}

export interface AlarmMember {
  readonly member: bigint;
  readonly alarm: AlarmType;
}

const alarmNumbers = { nospace: 1, corrupt: 2 } as const satisfies Record<AlarmType, number>;

/** etcd stores an alarm as the bucket key, with an empty value. */
export function encodeAlarm(row: AlarmMember): Uint8Array {
  const out = Buffer.allocUnsafe(13);
  let offset = row.member === 0n ? 0 : writeInt64(out, 0, 0x08, row.member);
  offset = writeCounter(out, offset, 0x10, alarmNumbers[row.alarm]);
  return out.subarray(0, offset);
}

export function decodeAlarm(bytes: Uint8Array): AlarmMember {
  const reader = new FieldReader(bytes);
  let member = 0n;
  let number = 0;
  while (!reader.done) {
    const field = reader.byte();
    if (field === 0x08) member = BigInt.asUintN(64, reader.int64());
    else if (field === 0x10) number = reader.counter();
    else assert.fail('unknown field in an AlarmMember row');
  }
  assert(number === 1 || number === 2, 'unknown alarm');
  return { member, alarm: number === 1 ? 'nospace' : 'corrupt' };
}

function sizeOfVarint(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++;
  return size;
}

function sizeOfCounter(value: number): number {
  return value === 0 ? 0 : 1 + sizeOfVarint(value);
}

function sizeOfBytes(bytes: Uint8Array): number {
  return bytes.length === 0 ? 0 : 1 + sizeOfVarint(bytes.length) + bytes.length;
}

function sizeOfInt64(value: bigint): number {
  let size = 1;
  for (let rest = BigInt.asUintN(64, value); rest >= 0x80n; rest >>= 7n) size++;
  return size;
}

function writeVarint(out: Uint8Array, start: number, value: number): number {
  let offset = start;
  let rest = value;
  while (rest >= 0x80) {
    out[offset++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  out[offset++] = rest;
  return offset;
}

function writeCounter(out: Uint8Array, offset: number, field: number, value: number): number {
  if (value === 0) return offset;
  out[offset] = field;
  return writeVarint(out, offset + 1, value);
}

function writeBytes(out: Uint8Array, start: number, field: number, bytes: Uint8Array): number {
  if (bytes.length === 0) return start;
  out[start] = field;
  const offset = writeVarint(out, start + 1, bytes.length);
  out.set(bytes, offset);
  return offset + bytes.length;
}

function writeInt64(out: Uint8Array, start: number, field: number, value: bigint): number {
  let offset = start;
  out[offset++] = field;
  let rest = BigInt.asUintN(64, value);
  for (; rest >= 0x80n; rest >>= 7n) out[offset++] = Number(rest & 0x7fn) | 0x80;
  out[offset++] = Number(rest);
  return offset;
}

class FieldReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get done(): boolean {
    return this.#offset >= this.#bytes.length;
  }

  byte(): number {
    const byte = this.#bytes[this.#offset++];
    assert(byte !== undefined, 'row ends early');
    return byte;
  }

  counter(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) break;
    }
    assert(Number.isSafeInteger(value), 'counter out of range');
    return value;
  }

  int64(): bigint {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      assert(shift < 70n, 'varint too long');
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
  }

  bytes(): Uint8Array {
    const end = this.counter() + this.#offset;
    assert(end <= this.#bytes.length, 'row ends early');
    const slice = this.#bytes.subarray(this.#offset, end);
    this.#offset = end;
    return slice;
  }
}
