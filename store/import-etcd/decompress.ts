// Decompresses a snapshot: k3s and RKE2 write zip archives, and backup jobs often use gzip.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { crc32, createGunzip } from 'node:zlib';
import type { Entry } from 'yauzl';
import { openFile, type ByteSource } from '../backup/byte-source.ts';
import { BackupDamagedError, BackupRejectedError } from '../backup/errors.ts';

type Sink = (chunks: AsyncIterable<Buffer | string>) => Promise<void>;

/**
 * Returns the content of a gzip file, or of the largest file in a zip archive. The content holds
 * Secrets, so its temporary file is unlinked before anything is written to it.
 */
export async function decompress(path: string, format: 'gzip' | 'zip'): Promise<ByteSource> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'frontdesk-open-'));
  const file = fs.openSync(join(directory, 'db'), 'w+', 0o600);
  const write: Sink = async (chunks) => {
    for await (const chunk of chunks) fs.writeFileSync(file, chunk);
  };
  try {
    fs.rmSync(directory, { recursive: true });
    if (format === 'zip') await extractLargestEntry(path, write);
    else await pipeline(fs.createReadStream(path), createGunzip(), write);
    return openFile(path, file);
  } catch (error) {
    fs.closeSync(file);
    if (!(error instanceof Error) || error instanceof BackupRejectedError) throw error;
    if ('code' in error && error.code === 'ENOSPC')
      throw new BackupRejectedError(`${tmpdir()} is too small to decompress ${path}; set TMPDIR`);
    if ('syscall' in error) throw error;
    throw new BackupDamagedError(path, `it cannot be decompressed: ${error.message}`);
  }
}

async function extractLargestEntry(path: string, write: Sink): Promise<void> {
  const { default: yauzl } = await import('yauzl');
  // The names are not used, and decoding them would reject an absolute path.
  const archive = await yauzl.openPromise(path, { autoClose: false, decodeStrings: false });
  try {
    let largest: Entry | undefined;
    for await (const entry of archive.eachEntry())
      if (entry.uncompressedSize > (largest?.uncompressedSize ?? 0)) largest = entry;
    if (largest === undefined)
      throw new BackupRejectedError(`${path} is a zip archive without content`);
    if (!largest.canDecodeFileData())
      throw new BackupRejectedError(
        `${path} is encrypted, or not compressed with deflate; extract it first`,
      );
    const content = await archive.openReadStreamPromise(largest);
    await write(verifyChecksum(content, largest.crc32));
  } finally {
    archive.close();
  }
}

/** yauzl checks only the size of an entry. */
async function* verifyChecksum(
  chunks: AsyncIterable<Buffer>,
  expected: number,
): AsyncIterable<Buffer> {
  let checksum = 0;
  for await (const chunk of chunks) {
    checksum = crc32(chunk, checksum);
    yield chunk;
  }
  if (checksum !== expected) throw new Error('its CRC-32 is wrong');
}
