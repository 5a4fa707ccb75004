// Decompresses a snapshot: k3s and RKE2 write zip archives, and backup jobs often use gzip.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createInflateRaw } from 'node:zlib';
import { openFile, type ByteSource } from '../backup/byte-source.js';
import { BackupDamagedError, BackupRejectedError } from '../backup/errors.js';

/** A range of the compressed file. The end is inclusive. */
interface CompressedData {
  readonly start: number;
  readonly end: number;
  readonly createDecoder: () => NodeJS.ReadWriteStream;
}

/**
 * Returns the content of a gzip file, or of the largest file in a zip archive. The content holds
 * Secrets, so its temporary file is unlinked before anything is written to it.
 */
export async function decompress(source: ByteSource, format: 'gzip' | 'zip'): Promise<ByteSource> {
  const { path, sizeBytes } = source;
  const directory = fs.mkdtempSync(join(tmpdir(), 'frontdesk-open-'));
  const file = fs.openSync(join(directory, 'db'), 'w+', 0o600);
  try {
    fs.rmSync(directory, { recursive: true });
    const { start, end, createDecoder } =
      format === 'zip'
        ? findLargestEntry(source)
        : { start: 0, end: sizeBytes - 1, createDecoder: createGunzip };
    await pipeline(
      fs.createReadStream(path, { start, end }),
      createDecoder(),
      async (chunks: AsyncIterable<Buffer | string>) => {
        for await (const chunk of chunks) fs.writeFileSync(file, chunk);
      },
    );
    return openFile(path, file);
  } catch (error) {
    fs.closeSync(file);
    if (!(error instanceof Error) || !('code' in error)) throw error;
    if (error.code === 'ENOSPC')
      throw new BackupRejectedError(`${tmpdir()} is too small to decompress ${path}; set TMPDIR`);
    if (!/^(?:Z_|ERR_OUT_OF_RANGE|ERR_BUFFER_OUT)/.test(String(error.code))) throw error;
    throw new BackupDamagedError(path, `it cannot be decompressed: ${error.message}`);
  }
}

/** A 32-bit field with this value is in a ZIP64 record instead. */
const inZip64 = 0xffff_ffff;

/** Reads the central directory (APPNOTE 4.3), because a streamed entry's header has no sizes. */
function findLargestEntry(source: ByteSource): CompressedData {
  const directory = readCentralDirectory(source);
  const entries = [];
  for (let at = 0; at < directory.length;) {
    const extraStart = at + 46 + directory.readUInt16LE(at + 28);
    const extra = directory.subarray(extraStart, extraStart + directory.readUInt16LE(at + 30));
    const fields = [24, 20, 42].map((offset) => directory.readUInt32LE(at + offset));
    const [bytes = 0, compressedBytes = 0, offset = 0] = withZip64Values(fields, extra);
    const isEncrypted = (directory.readUInt16LE(at + 8) & 1) === 1;
    const method = directory.readUInt16LE(at + 10);
    entries.push({ bytes, compressedBytes, offset, isEncrypted, method });
    at = extraStart + extra.length + directory.readUInt16LE(at + 32);
  }
  const [entry] = entries.sort((a, b) => b.bytes - a.bytes);
  if (entry === undefined || entry.bytes === 0)
    throw new BackupRejectedError(`${source.path} is a zip archive without content`);
  if (entry.isEncrypted || (entry.method !== 0 && entry.method !== 8))
    throw new BackupRejectedError(
      `${source.path} is encrypted, or not compressed with deflate; extract it first`,
    );
  const header = source.read(entry.offset, 30);
  const start = entry.offset + header.length + header.readUInt16LE(26) + header.readUInt16LE(28);
  const createDecoder = entry.method === 0 ? () => new PassThrough() : createInflateRaw;
  return { start, end: start + entry.compressedBytes - 1, createDecoder };
}

function readCentralDirectory(source: ByteSource): Buffer {
  // The end record can be followed by a comment of 64 KiB.
  const tailBytes = Math.min(source.sizeBytes, 66_000);
  const tail = source.read(source.sizeBytes - tailBytes, tailBytes);
  const end = tail.lastIndexOf('PK\x05\x06');
  if (end < 0) throw new BackupDamagedError(source.path, 'the zip archive is truncated');
  let offset = tail.readUInt32LE(end + 16);
  if (offset === inZip64) offset = tail.readUIntLE(tail.lastIndexOf('PK\x06\x06', end) + 48, 6);
  return source.read(offset, tail.readUInt32LE(end + 12));
}

/** The extra field with the ID 1 has 64 bits for each value that did not fit, in the same order. */
function withZip64Values(values: readonly number[], extra: Buffer): readonly number[] {
  if (!values.includes(inZip64)) return values;
  let at = 0;
  while (extra.readUInt16LE(at) !== 1) at += 4 + extra.readUInt16LE(at + 2);
  let count = 0;
  return values.map((it) => (it === inZip64 ? extra.readUIntLE(at + 4 + 8 * count++, 6) : it));
}
