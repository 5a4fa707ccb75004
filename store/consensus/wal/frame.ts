// WAL frames. A frame is the data of one write and fdatasync, and is recovered either completely or
// not at all.
//
//   u32 payload length | u32 sequence | u32 payload crc | u32 header crc | padded payload
//
// Headers are 16 bytes long and 16-byte aligned, so they never span a disk sector (512 bytes,
// written atomically). Frame n+1 is written only after frame n is durable. Recovery therefore
// treats an invalid frame that is followed by a valid one as corruption. An invalid last frame is a
// torn write only if part of it is missing (a sector of zeros); otherwise it is corruption too.
//
// Client data in a payload must never pass for a header, or a torn write could look like
// corruption. Each file therefore has a random seed for its header checksums. The seed is stored in
// the first frame, which contains no client data.
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { damagedWalAdvice } from '../../recovery-advice.ts';
import type { WalFile } from './disk.ts';

export const frameAlignment = 16;
const headerBytes = 16;
const sectorBytes = 512;
const scanChunkBytes = 1 << 20;

/** The WAL has damage that a crash cannot explain. The store must not start from it. */
export class WalCorruptionError extends Error {
  readonly file: string;
  readonly offset: number;

  constructor(file: string, offset: number, reason: string) {
    super(`write-ahead log ${file} is corrupt at offset ${offset}: ${reason}. ${damagedWalAdvice}`);
    this.name = 'WalCorruptionError';
    this.file = file;
    this.offset = offset;
  }
}

/** The seed of a file's first frame, and of all frames in files that predate per-file seeds. */
export const defaultSeed = 0x57414c31;

/** @param random returns 32 unpredictable bits. */
export function generateSeed(random: () => number): number {
  const seed = random() >>> 0;
  // Sixteen zero bytes must not be a valid header.
  return crc32(Buffer.alloc(12), seed) === 0 ? seed ^ 1 : seed;
}

/** Ordinary frames are built here, because allocating and clearing a buffer costs more. */
const scratch = Buffer.allocUnsafeSlow(256 << 10);

/** The result is valid only until the next call. */
export function encodeFrame(sequence: number, parts: readonly Uint8Array[], seed: number): Buffer {
  let length = 0;
  for (const part of parts) length += part.length;
  const size = frameBytes(length);
  const frame = size <= scratch.length ? scratch.subarray(0, size) : Buffer.allocUnsafeSlow(size);
  let at = headerBytes;
  for (const part of parts) {
    frame.set(part, at);
    at += part.length;
  }
  while (at < size) frame[at++] = 0;
  frame.writeUInt32LE(length, 0);
  frame.writeUInt32LE(sequence >>> 0, 4);
  frame.writeUInt32LE(crc32(frame.subarray(headerBytes, headerBytes + length), sequence >>> 0), 8);
  frame.writeUInt32LE(headerCrc(frame, seed), 12);
  return frame;
}

export const frameBytes = (payloadBytes: number): number =>
  headerBytes + Math.ceil(payloadBytes / frameAlignment) * frameAlignment;

const headerCrc = (header: Uint8Array, seed: number): number => crc32(header.subarray(0, 12), seed);

interface Header {
  readonly length: number;
  readonly sequence: number;
  readonly crc: number;
}

function readHeader(bytes: Uint8Array, seed: number): Header | undefined {
  if (bytes.length < headerBytes) return undefined;
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, headerBytes);
  if (view.readUInt32LE(12) !== headerCrc(view, seed)) return undefined;
  return {
    length: view.readUInt32LE(0),
    sequence: view.readUInt32LE(4),
    crc: view.readUInt32LE(8),
  };
}

export interface ScanEnd {
  /** The offset at which the next frame will be written. */
  readonly offset: number;
  /** The offset of the last valid frame. */
  readonly lastFrame: number;
  readonly nextSequence: number;
  /** True if a torn write follows `offset`. It must be zeroed before appending. */
  readonly torn: boolean;
  readonly seed: number;
}

/**
 * Calls `onFrame` with the payload of every valid frame, in order.
 * @param firstSequence the expected sequence number of the file's first frame.
 * @param onFrame returns the seed of the following frames, if the payload contains one.
 * @throws WalCorruptionError if the damage is not a torn write.
 */
export function scanFrames(
  file: WalFile,
  path: string,
  firstSequence: number,
  onFrame: (payload: Uint8Array) => number | undefined,
): ScanEnd {
  let offset = 0;
  let lastFrame = 0;
  let sequence = firstSequence;
  let seed = defaultSeed;
  const reader = new BufferedReader(file);
  for (;;) {
    const header = readHeader(reader.at(offset, headerBytes), seed);
    if (header?.sequence !== sequence >>> 0) break;
    const payload = reader.at(offset + headerBytes, header.length);
    const isValid =
      payload.length === header.length && crc32(payload, header.sequence) === header.crc;
    if (!isValid) break;
    seed = onFrame(Buffer.from(payload)) ?? seed;
    lastFrame = offset;
    offset += frameBytes(header.length);
    sequence++;
  }
  const torn = checkTail(file, path, { offset, sequence, seed });
  return { offset, lastFrame, nextSequence: sequence, torn, seed };
}

/** Returns the payload of the file's first frame, or undefined if that frame is invalid. */
export function readFirstFrame(file: WalFile, sequence: number): Uint8Array | undefined {
  const header = readHeader(file.read(0, headerBytes), defaultSeed);
  if (header?.sequence !== sequence >>> 0) return undefined;
  const payload = file.read(headerBytes, header.length);
  if (payload.length !== header.length) return undefined;
  return crc32(payload, header.sequence) === header.crc ? payload : undefined;
}

/** The position, sequence number and seed that the next frame would have. */
interface NextFrame {
  readonly offset: number;
  readonly sequence: number;
  readonly seed: number;
}

/** Returns true if a torn write follows the last valid frame. Throws on any other damage. */
function checkTail(file: WalFile, path: string, next: NextFrame): boolean {
  const { offset: end, sequence, seed } = next;
  const header = readHeader(file.read(end, headerBytes), seed);
  const tail = scanTail(file, next);
  if (tail.laterFrame !== undefined) {
    throw new WalCorruptionError(
      path,
      end,
      `the frame is damaged, but a later one is intact at ${tail.laterFrame}`,
    );
  }
  if (header?.sequence === sequence >>> 0) {
    const bytes = file.read(end, frameBytes(header.length));
    // A segment has its full size before it is used, so later frames may have been cut off too.
    if (bytes.length < frameBytes(header.length))
      throw new WalCorruptionError(path, end, 'the file ends within a frame');
    if (!hasZeroSector(bytes, end)) {
      throw new WalCorruptionError(
        path,
        end,
        'the last frame is complete but its checksum is wrong',
      );
    }
    if (!scanTail(file, { ...next, offset: end + bytes.length }).isZero)
      throw new WalCorruptionError(path, end, 'the frame is damaged, but data follows it');
    return true;
  }
  if (file.read(end, headerBytes).some((byte) => byte !== 0)) {
    throw new WalCorruptionError(path, end, 'the frame header is damaged');
  }
  return !tail.isZero;
}

interface Tail {
  readonly isZero: boolean;
  /** The offset of a valid header whose sequence number is later than the expected one. */
  readonly laterFrame: number | undefined;
}

/**
 * Scans the bytes after the last valid frame. They are usually zeros, which memcmp skips quickly.
 */
function scanTail(file: WalFile, next: NextFrame): Tail {
  const zeros = Buffer.alloc(Math.min(scanChunkBytes, file.sizeBytes));
  let isZero = true;
  for (let base = next.offset; base < file.sizeBytes; base += scanChunkBytes) {
    const chunk = file.read(base, scanChunkBytes);
    if (zeros.compare(chunk, 0, chunk.length, 0, chunk.length) === 0) continue;
    isZero = false;
    const at = findLaterFrame(chunk, next, file.sizeBytes / headerBytes);
    if (at !== undefined) return { isZero, laterFrame: base + at };
  }
  return { isZero, laterFrame: undefined };
}

/**
 * Finds a header with a later sequence number. The file cannot hold more than `maxFrames` frames,
 * so a header that is further ahead is a checksum collision.
 */
function findLaterFrame(
  chunk: Uint8Array,
  { sequence, seed }: NextFrame,
  maxFrames: number,
): number | undefined {
  const buffer = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
  for (let at = 0; at + headerBytes <= buffer.length; at += frameAlignment) {
    if (buffer.readUInt32LE(at + 12) === 0) continue; // Fast path for zeros.
    const header = readHeader(buffer.subarray(at, at + headerBytes), seed);
    // Sequence numbers wrap at 32 bits, and `| 0` gives their signed distance.
    const ahead = header ? (header.sequence - sequence) | 0 : 0;
    if (ahead > 0 && ahead <= maxFrames) return at;
  }
  return undefined;
}

/** Returns true if a disk sector within the frame is all zeros, as if it was never written. */
export function hasZeroSector(frame: Uint8Array, offset: number): boolean {
  let start = 0;
  while (start < frame.length) {
    const end = Math.min(frame.length, start + sectorBytes - ((offset + start) % sectorBytes));
    if (frame.subarray(start, end).every((byte) => byte === 0)) return true;
    start = end;
  }
  return false;
}

/** Buffers sequential reads, so that small frames do not each need a system call. */
class BufferedReader {
  readonly #file: WalFile;
  #base = 0;
  #bytes: Uint8Array = new Uint8Array(0);

  constructor(file: WalFile) {
    this.#file = file;
  }

  at(offset: number, length: number): Uint8Array {
    const from = offset - this.#base;
    if (from < 0 || from + length > this.#bytes.length) {
      this.#base = offset;
      this.#bytes = this.#file.read(offset, Math.max(length, scanChunkBytes));
    }
    const start = offset - this.#base;
    return this.#bytes.subarray(start, Math.min(start + length, this.#bytes.length));
  }
}
