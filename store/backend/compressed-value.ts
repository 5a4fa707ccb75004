// Compresses the large records of the `key` bucket, which format 3 allows. A compressed value is:
//
//   | magic | CRC-32 of the rest | record size | outline size | outline | zstd frame of the record |
//
// The first four fields have four bytes each, and the numbers are little-endian. No protobuf message
// begins with the magic, so a file can mix plain and compressed values. The outline is the KeyValue
// without its value, from which a start builds the index without decompressing anything.
//
// lmdb's own LZ4 is not used, because it has no checksum. If it fails on a damaged value, it prints
// the bytes and returns those of an earlier read.
import { Buffer } from 'node:buffer';
import { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { decodeKeyValue, encodeKeyValue } from '../state/codec.ts';
import type { BucketName, Outline } from './backend.ts';

const magic = 0x74_73_7a_ff;
const header = { bytes: 16, magic: 0, crc: 4, recordBytes: 8, outlineBytes: 12 } as const;

/** A smaller record fits in one page, and would save too little for the time that it takes. */
const minRecordBytes = 4096;
/** Base64 of random bytes shrinks to 75%, which is not worth the cost of each later read. */
const maxRatio = 2 / 3;
/** A large record is compressed only if a sample from its middle shrinks. */
const sample = { bytes: 4096, minRecordBytes: 32_768 } as const;
const params = { [constants.ZSTD_c_compressionLevel]: 1 };
const noBytes = new Uint8Array(0);

/** Returns `record` itself unless compression is worthwhile. */
export function compressValue(bucket: BucketName, record: Uint8Array): Uint8Array {
  if (bucket !== 'key' || record.length < minRecordBytes) return record;
  if (record.length >= sample.minRecordBytes) {
    const middle = record.length >> 1;
    const frame = compress(record.subarray(middle, middle + sample.bytes));
    if (frame.length > sample.bytes * maxRatio) return record;
  }
  const outline = encodeOutline(record);
  if (outline === undefined) return record;
  const frame = compress(record);
  const storedBytes = header.bytes + outline.length + frame.length;
  if (storedBytes > record.length * maxRatio) return record;
  const stored = allocate(storedBytes);
  stored.writeUInt32LE(magic, header.magic);
  stored.writeUInt32LE(record.length, header.recordBytes);
  stored.writeUInt32LE(outline.length, header.outlineBytes);
  stored.set(outline, header.bytes);
  stored.set(frame, header.bytes + outline.length);
  stored.writeUInt32LE(checksumOf(stored), header.crc);
  return stored;
}

/** Returns the original record, or 'damaged'. Damaged bytes never reach the decompressor. */
export function decompressValue(bucket: BucketName, stored: Uint8Array): Uint8Array | 'damaged' {
  if (!isCompressed(bucket, stored)) return stored;
  if (readField(stored, header.crc) !== checksumOf(stored)) return 'damaged';
  const recordBytes = readField(stored, header.recordBytes);
  // With a spare byte in its buffer, zlib does not allocate a second one to find the end.
  const options = { chunkSize: recordBytes + 1, maxOutputLength: recordBytes };
  return zstdDecompressSync(stored.subarray(outlineEnd(stored)), options);
}

/** The result is a view of `stored`, which is a value of the `key` bucket. */
export function readOutline(stored: Uint8Array): Omit<Outline, 'key'> {
  if (!isCompressed('key', stored)) return { value: stored, recordBytes: stored.length };
  return {
    value: stored.subarray(header.bytes, outlineEnd(stored)),
    recordBytes: readField(stored, header.recordBytes),
  };
}

/** Returns how much larger a stored value would be without compression. */
export const bytesSavedBy = (bucket: BucketName, stored: Uint8Array): number =>
  isCompressed(bucket, stored) ? readField(stored, header.recordBytes) - stored.length : 0;

/** Returns undefined for a record that is no KeyValue, because a backend accepts any bytes. */
function encodeOutline(record: Uint8Array): Uint8Array | undefined {
  try {
    return encodeKeyValue({ ...decodeKeyValue(record), value: noBytes }, allocate);
  } catch {
    return undefined;
  }
}

const isCompressed = (bucket: BucketName, stored: Uint8Array): boolean =>
  bucket === 'key' && stored.length > header.bytes && readField(stored, header.magic) === magic;

const outlineEnd = (stored: Uint8Array): number =>
  header.bytes + readField(stored, header.outlineBytes);

const checksumOf = (stored: Uint8Array): number => crc32(stored.subarray(header.recordBytes));

const allocate = (bytes: number): Buffer => Buffer.allocUnsafe(bytes);

/** With the size pledged, zstd allocates only the tables that this input needs. */
const compress = (bytes: Uint8Array): Buffer =>
  zstdCompressSync(bytes, { params, pledgedSrcSize: bytes.length, chunkSize: bytes.length >> 1 });

/** A DataView or a Buffer would be one more object for each entry that a start reads. */
function readField(stored: Uint8Array, offset: number): number {
  let value = 0;
  for (let at = offset + 3; at >= offset; at--) value = value * 256 + (stored[at] ?? 0);
  return value;
}
