// Verifies the SHA-256 digest at the end of a snapshot file. A database consists of whole pages, so
// a file has a digest if its size is 32 more than a multiple of 512. The `db` file of a data
// directory has none.
import { createHash } from 'node:crypto';
import { truncateSource, type ByteSource } from './byte-source.ts';
import { BackupDamagedError, BackupRejectedError } from './errors.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

export const digestBytes = 32;
const minPageBytes = 512;
const chunkBytes = 1 << 20;

export function hasDigest(source: ByteSource): boolean {
  return source.sizeBytes % minPageBytes === digestBytes;
}

/** Whether the file has the size of a database without a digest. */
export const hasWholePages = ({ sizeBytes }: ByteSource): boolean =>
  sizeBytes > 0 && sizeBytes % minPageBytes === 0;

/** Returns the database without the trailing digest. */
export function withoutDigest(source: ByteSource): ByteSource {
  return hasDigest(source) ? truncateSource(source, source.sizeBytes - digestBytes) : source;
}

/** @throws BackupRejectedError if there is no digest, or BackupDamagedError on a mismatch. */
export async function checkDigest(source: ByteSource): Promise<void> {
  if (!hasDigest(source)) {
    throw new BackupRejectedError(
      `${source.path} has no SHA-256 at its end: if it is the db file of a data directory and is complete, use --skip-hash-check`,
    );
  }
  const hash = createHash('sha256');
  const size = source.sizeBytes - digestBytes;
  for (let offset = 0; offset < size; offset += chunkBytes) {
    hash.update(source.read(offset, Math.min(chunkBytes, size - offset)));
    await yieldToEventLoop();
  }
  const actual = hash.digest();
  const expected = source.read(size, digestBytes);
  if (!actual.equals(expected)) {
    throw new BackupDamagedError(
      source.path,
      `its SHA-256 is ${actual.toString('hex')}, but ${expected.toString('hex')} was written at its end`,
    );
  }
}
