// Encodes the keys of the `key` bucket as etcd does: an 8-byte big-endian main revision, '_', an
// 8-byte sub-revision, and a final 't' for a tombstone. Byte order is revision order.
import assert from 'node:assert/strict';
import { readCounter } from '../../backend/backend.ts';

export interface RevisionKey {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
}

const revisionKeyBytes = 17;
const separator = 0x5f; // '_'
const tombstoneMark = 0x74; // 't'
const two32 = 0x1_0000_0000;

export function encodeRevisionKey(main: number, sub: number, tombstone = false): Uint8Array {
  const key = Buffer.allocUnsafe(tombstone ? revisionKeyBytes + 1 : revisionKeyBytes);
  key.writeUInt32BE(Math.floor(main / two32), 0);
  key.writeUInt32BE(main % two32, 4);
  key[8] = separator;
  key.writeUInt32BE(Math.floor(sub / two32), 9);
  key.writeUInt32BE(sub % two32, 13);
  if (tombstone) key[revisionKeyBytes] = tombstoneMark;
  return key;
}

export function parseRevisionKey(bytes: Uint8Array): RevisionKey {
  assert(
    bytes.length === revisionKeyBytes || bytes.length === revisionKeyBytes + 1,
    'revision key length',
  );
  assert(bytes[8] === separator, 'revision key separator');
  const tombstone = bytes.length > revisionKeyBytes;
  if (tombstone) assert(bytes[revisionKeyBytes] === tombstoneMark, 'revision key mark');
  return { main: readCounter(bytes, 0), sub: readCounter(bytes, 9), tombstone };
}
