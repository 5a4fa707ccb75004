// The wire format of a snapshot between members. Each chunk holds complete bucket entries, and a
// final chunk holds the entry count and a checksum.
//
//   entry:    u8 bucket | u32 key length | u32 value length | key | value
//   trailer:  u8 255 | f64 entry count | u32 CRC-32 of all earlier chunks
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import {
  bucketNames,
  type BucketName,
  type BackendView,
  type BackendWrite,
} from '../../backend/backend.ts';
import { asBuffer } from '../../../runtime/collections/as-buffer.ts';

const entryHeaderBytes = 9;
const trailerBytes = 13;
const trailerTag = 255;

/** Reads each chunk on demand. The caller must close the view afterwards. */
export async function* snapshotChunks(
  view: BackendView,
  chunkBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  let crc = 0;
  let entryCount = 0;
  for (const [number, bucket] of bucketNames.entries()) {
    let next: Uint8Array | undefined = new Uint8Array(0);
    while (next) {
      const page: Page = readPage(view, { bucket, number }, next, chunkBytes);
      next = page.next;
      if (page.entryCount === 0) continue;
      entryCount += page.entryCount;
      crc = crc32(page.bytes, crc);
      yield page.bytes;
    }
  }
  // The receiver installs nothing without the trailer, so damage never spreads to it.
  if (view.verify) await view.verify();
  const end = Buffer.alloc(trailerBytes);
  end[0] = trailerTag;
  end.writeDoubleLE(entryCount, 1);
  end.writeUInt32LE(crc, 9);
  yield end;
  return undefined;
}

interface Page {
  readonly bytes: Uint8Array;
  readonly entryCount: number;
  /** The key at which the bucket's next page starts. */
  readonly next: Uint8Array | undefined;
}

function readPage(
  view: BackendView,
  { bucket, number }: { readonly bucket: BucketName; readonly number: number },
  start: Uint8Array,
  maxBytes: number,
): Page {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  let entryCount = 0;
  for (const { key, value } of view.scan(bucket, start)) {
    if (bytes >= maxBytes) {
      return { bytes: Buffer.concat(parts, bytes), entryCount, next: Uint8Array.from(key) };
    }
    const header = Buffer.alloc(entryHeaderBytes);
    header[0] = number;
    header.writeUInt32LE(key.length, 1);
    header.writeUInt32LE(value.length, 5);
    // Copy the bytes, because a scan's results are valid only until its next step.
    parts.push(header, Uint8Array.from(key), Uint8Array.from(value));
    bytes += entryHeaderBytes + key.length + value.length;
    entryCount++;
  }
  return { bytes: Buffer.concat(parts, bytes), entryCount, next: undefined };
}

/** Yields the entries of each chunk. Throws if the stream is truncated, too long or corrupt. */
export async function* decodeSnapshotChunks(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly BackendWrite[], undefined> {
  let crc = 0;
  let entryCount = 0;
  let isComplete = false;
  for await (const chunk of chunks) {
    if (isComplete) throw new Error('the snapshot has data after its trailer');
    if (chunk[0] === trailerTag) {
      checkTrailer(chunk, entryCount, crc);
      isComplete = true;
      continue;
    }
    crc = crc32(chunk, crc);
    const writes = decodeEntries(chunk);
    entryCount += writes.length;
    yield writes;
  }
  if (!isComplete) throw new Error('the snapshot is truncated');
  return undefined;
}

function checkTrailer(chunk: Uint8Array, entryCount: number, crc: number): void {
  const end = asBuffer(chunk);
  if (end.length !== trailerBytes) throw new Error('the snapshot trailer is damaged');
  if (end.readDoubleLE(1) !== entryCount)
    throw new Error('the snapshot has the wrong number of entries');
  if (end.readUInt32LE(9) !== crc) throw new Error('the checksum of the snapshot is wrong');
}

function decodeEntries(chunk: Uint8Array): BackendWrite[] {
  const bytes = asBuffer(chunk);
  const writes: BackendWrite[] = [];
  let offset = 0;
  while (offset < bytes.length) {
    const bucket = bucketNames[bytes[offset] ?? trailerTag];
    if (!bucket || offset + entryHeaderBytes > bytes.length)
      throw new Error('the snapshot is damaged');
    const keyEnd = offset + entryHeaderBytes + bytes.readUInt32LE(offset + 1);
    const end = keyEnd + bytes.readUInt32LE(offset + 5);
    if (end > bytes.length) throw new Error('the snapshot is damaged');
    const key = bytes.subarray(offset + entryHeaderBytes, keyEnd);
    writes.push({ bucket, key, value: bytes.subarray(keyEnd, end) });
    offset = end;
  }
  return writes;
}
