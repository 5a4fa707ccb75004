// Decompresses a snapshot: k3s and RKE2 write zip archives, and backup jobs often use gzip.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createInflateRaw } from 'node:zlib';
import { listZipEntries } from '../../runtime/zip.js';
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

function findLargestEntry(source: ByteSource): CompressedData {
  const { path } = source;
  const entries = listZipEntries(source);
  if (entries === undefined) throw new BackupDamagedError(path, 'the zip archive is truncated');
  const [entry] = entries.sort((a, b) => b.sizeBytes - a.sizeBytes);
  if (entry === undefined || entry.sizeBytes === 0)
    throw new BackupRejectedError(`${path} is a zip archive without content`);
  const { encoding, start, encodedBytes } = entry;
  if (encoding === 'unsupported')
    throw new BackupRejectedError(
      `${path} is encrypted, or not compressed with deflate; extract it first`,
    );
  const createDecoder = encoding === 'stored' ? () => new PassThrough() : createInflateRaw;
  return { start, end: start + encodedBytes - 1, createDecoder };
}
