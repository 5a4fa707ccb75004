// Encodes the records in a WAL frame's payload. A record is a type byte, fixed-size little-endian
// fields, and any variable-length data.
import { Buffer } from 'node:buffer';
import type { Entry, HardState, Membership, SnapshotMetadata } from '../raft/message.ts';

/** The member that owns a WAL. It is checked at startup, so a WAL is never used by another one. */
export interface LogIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

export type WalRecord =
  | { readonly type: 'identity'; readonly identity: LogIdentity }
  | { readonly type: 'hard-state'; readonly hardState: HardState }
  | { readonly type: 'snapshot'; readonly metadata: SnapshotMetadata }
  | { readonly type: 'entry'; readonly entry: Entry }
  /** The seed of the segment's header checksums. See frame.ts. */
  | { readonly type: 'seed'; readonly seed: number }
  /** Its presence says that the directory has format 3. See backend/storage-format.ts. */
  | { readonly type: 'format-3' };

const code = {
  identity: 1,
  'hard-state': 2,
  snapshot: 3,
  entry: 4,
  seed: 5,
  'format-3': 6,
} as const;
const entryHeaderBytes = 1 + 4 + 8 + 8 + 1;

export function encodeRecord(record: WalRecord): Uint8Array[] {
  switch (record.type) {
    case 'entry':
      return encodeEntry(record.entry);
    case 'hard-state': {
      const bytes = Buffer.alloc(25);
      bytes[0] = code['hard-state'];
      bytes.writeBigUInt64LE(BigInt(record.hardState.term), 1);
      bytes.writeBigUInt64LE(record.hardState.vote, 9);
      bytes.writeBigUInt64LE(BigInt(record.hardState.commit), 17);
      return [bytes];
    }
    case 'identity': {
      const bytes = Buffer.alloc(17);
      bytes[0] = code.identity;
      bytes.writeBigUInt64LE(record.identity.clusterId, 1);
      bytes.writeBigUInt64LE(record.identity.memberId, 9);
      return [bytes];
    }
    case 'snapshot':
      return [encodeSnapshot(record.metadata)];
    case 'seed': {
      const bytes = Buffer.alloc(5);
      bytes[0] = code.seed;
      bytes.writeUInt32LE(record.seed, 1);
      return [bytes];
    }
    case 'format-3':
      return [Uint8Array.of(code['format-3'])];
  }
}

function encodeEntry(entry: Entry): Uint8Array[] {
  const header = Buffer.allocUnsafe(entryHeaderBytes);
  header[0] = code.entry;
  header.writeUInt32LE(entry.data.length, 1);
  writeSafeInteger(header, entry.index, 5);
  writeSafeInteger(header, entry.term, 13);
  header[21] = entry.type === 'normal' ? 0 : 1;
  return [header, entry.data];
}

function encodeSnapshot(metadata: SnapshotMetadata): Uint8Array {
  const { voters, learners } = metadata.membership;
  const bytes = Buffer.alloc(1 + 8 + 8 + 2 + 2 + 8 * (voters.length + learners.length));
  bytes[0] = code.snapshot;
  writeSafeInteger(bytes, metadata.index, 1);
  writeSafeInteger(bytes, metadata.term, 9);
  bytes.writeUInt16LE(voters.length, 17);
  bytes.writeUInt16LE(learners.length, 19);
  [...voters, ...learners].forEach((id, at) => bytes.writeBigUInt64LE(id, 21 + 8 * at));
  return bytes;
}

/**
 * Decodes a frame's payload. Its checksum was valid, so an unknown record type means that a newer
 * version wrote it, which is an error.
 */
export function decodeRecords(payload: Uint8Array): WalRecord[] {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  const records: WalRecord[] = [];
  let offset = 0;
  while (offset < bytes.length) {
    const type = bytes[offset];
    if (type === code.entry) {
      const length = bytes.readUInt32LE(offset + 1);
      const end = offset + entryHeaderBytes + length;
      const entry: Entry = {
        index: readSafeInteger(bytes, offset + 5),
        term: readSafeInteger(bytes, offset + 13),
        type: bytes[offset + 21] === 0 ? 'normal' : 'conf-change',
        data: bytes.subarray(offset + entryHeaderBytes, end),
      };
      records.push({ type: 'entry', entry });
      offset = end;
    } else if (type === code['hard-state']) {
      const hardState = {
        term: readSafeInteger(bytes, offset + 1),
        vote: bytes.readBigUInt64LE(offset + 9),
        commit: readSafeInteger(bytes, offset + 17),
      };
      records.push({ type: 'hard-state', hardState });
      offset += 25;
    } else if (type === code.identity) {
      const identity = {
        clusterId: bytes.readBigUInt64LE(offset + 1),
        memberId: bytes.readBigUInt64LE(offset + 9),
      };
      records.push({ type: 'identity', identity });
      offset += 17;
    } else if (type === code.snapshot) {
      const { metadata, end } = decodeSnapshot(bytes, offset);
      records.push({ type: 'snapshot', metadata });
      offset = end;
    } else if (type === code.seed) {
      records.push({ type: 'seed', seed: bytes.readUInt32LE(offset + 1) });
      offset += 5;
    } else if (type === code['format-3']) {
      records.push({ type: 'format-3' });
      offset += 1;
    } else {
      throw new Error(
        `unknown write-ahead log record type ${String(type)}: a newer version has written to this data directory`,
      );
    }
  }
  return records;
}

function decodeSnapshot(
  bytes: Buffer,
  offset: number,
): { metadata: SnapshotMetadata; end: number } {
  const voterCount = bytes.readUInt16LE(offset + 17);
  const learnerCount = bytes.readUInt16LE(offset + 19);
  const ids = (from: number, count: number): bigint[] =>
    Array.from({ length: count }, (_, i) => bytes.readBigUInt64LE(from + 8 * i));
  const membership: Membership = {
    voters: ids(offset + 21, voterCount),
    learners: ids(offset + 21 + 8 * voterCount, learnerCount),
  };
  return {
    metadata: {
      index: readSafeInteger(bytes, offset + 1),
      term: readSafeInteger(bytes, offset + 9),
      membership,
    },
    end: offset + 21 + 8 * (voterCount + learnerCount),
  };
}

// Writing a safe integer as two 32-bit halves is several times faster than converting to bigint.
function writeSafeInteger(bytes: Buffer, value: number, at: number): void {
  bytes.writeUInt32LE(value >>> 0, at);
  bytes.writeUInt32LE(Math.floor(value / 0x1_0000_0000), at + 4);
}

function readSafeInteger(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 0x1_0000_0000;
}
