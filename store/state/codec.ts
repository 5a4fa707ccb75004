// Encodes and decodes mvccpb.KeyValue, leasepb.Lease and etcdserverpb.AlarmMember exactly as etcd's
// generated Go code does: fields in order and zero values omitted. HashKV and backups depend on
// these exact bytes.
import assert from 'node:assert/strict';
import { WireReader } from '../../runtime/protobuf/wire-reader.ts';
import { BackwardsWriter } from '../../runtime/protobuf/wire-writer.ts';
import type { AlarmType, KeyValue } from '../kv.ts';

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

/** Every encoder empties the writer before it returns. */
const writer = new BackwardsWriter(2 ** 14);

/** By default the result shares no memory, because the in-memory backend retains it. */
export function encodeKeyValue(
  kv: KeyValue,
  allocate = (bytes: number): Buffer => Buffer.allocUnsafeSlow(bytes),
): Uint8Array {
  writer.nonZero(tag.lease >> 3, kv.lease);
  writer.data(tag.value >> 3, kv.value);
  writer.nonZero(tag.version >> 3, kv.version);
  writer.nonZero(tag.mod >> 3, kv.modRevision);
  writer.nonZero(tag.create >> 3, kv.createRevision);
  writer.data(tag.key >> 3, kv.key);
  return writer.takeBuffer(allocate(writer.length));
}

/** The result's key and value are views of `bytes`. */
export function decodeKeyValue(bytes: Uint8Array): KeyValue {
  const reader = new WireReader(bytes);
  let key = noBytes;
  let value = noBytes;
  let createRevision = 0;
  let modRevision = 0;
  let version = 0;
  let lease = 0n;
  while (!reader.isAtEnd) {
    switch (reader.number()) {
      case tag.key:
        key = reader.bytes();
        break;
      case tag.create:
        createRevision = readCounter(reader);
        break;
      case tag.mod:
        modRevision = readCounter(reader);
        break;
      case tag.version:
        version = readCounter(reader);
        break;
      case tag.value:
        value = reader.bytes();
        break;
      case tag.lease:
        lease = BigInt(reader.signed());
        break;
      default:
        assert.fail('unknown field in a KeyValue record');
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
  writer.opening(tag.key >> 3, keyLength);
  return writer.takeBuffer();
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

export function encodeLease(record: LeaseRecord): Uint8Array {
  writer.nonZero(3, record.remainingSeconds);
  writer.nonZero(2, record.ttlSeconds);
  writer.nonZero(1, record.id);
  return writer.takeBuffer();
}

export function decodeLease(bytes: Uint8Array): LeaseRecord {
  const reader = new WireReader(bytes);
  let id = 0n;
  let ttlSeconds = 0;
  let remainingSeconds = 0;
  while (!reader.isAtEnd) {
    const field = reader.number();
    if (field === 0x08) id = BigInt(reader.signed());
    else if (field === 0x10) ttlSeconds = readCounter(reader);
    else if (field === 0x18) remainingSeconds = readCounter(reader);
    else assert.fail('unknown field in a Lease record');
  }
  return { id, ttlSeconds, remainingSeconds };
}

export interface AlarmMember {
  readonly member: bigint;
  readonly alarm: AlarmType;
}

const alarmNumbers = { nospace: 1, corrupt: 2 } as const satisfies Record<AlarmType, number>;

/** etcd stores an alarm as the bucket key, with an empty value. */
export function encodeAlarm(record: AlarmMember): Uint8Array {
  writer.nonZero(2, alarmNumbers[record.alarm]);
  writer.nonZero(1, record.member);
  return writer.takeBuffer();
}

export function decodeAlarm(bytes: Uint8Array): AlarmMember {
  const reader = new WireReader(bytes);
  let member = 0n;
  let number = 0;
  while (!reader.isAtEnd) {
    const field = reader.number();
    if (field === 0x08) member = BigInt(reader.varint());
    else if (field === 0x10) number = readCounter(reader);
    else assert.fail('unknown field in an AlarmMember record');
  }
  assert(number === 1 || number === 2, 'unknown alarm');
  return { member, alarm: number === 1 ? 'nospace' : 'corrupt' };
}

function readCounter(reader: WireReader): number {
  const value = reader.number();
  assert(Number.isSafeInteger(value), 'counter out of range');
  return value;
}
