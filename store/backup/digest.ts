// Verifies the SHA-256 digest at the end of a snapshot file. A database consists of whole pages, so
// a file has a digest if its size is 32 more than a multiple of 512. The `db` file of a data
// directory has none.
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers';
import { headOf, type ByteSource } from './byte-source.js';
import { BackupDamaged, BackupRefused } from './errors.js';

export const digestBytes = 32;
const pageBytesMin = 512;
const chunkBytes = 1 << 20;

export function hasDigest(source: ByteSource): boolean {
  return source.sizeBytes % pageBytesMin === digestBytes;
}

/** Returns the database without the trailing digest. */
export function bodyOf(source: ByteSource): ByteSource {
  return hasDigest(source) ? headOf(source, source.sizeBytes - digestBytes) : source;
}

/** @throws BackupRejectedError if there is no digest, or BackupDamagedError on a mismatch. */
export async function checkDigest(source: ByteSource): Promise<void> {
  if (!hasDigest(source)) {
    throw new BackupRefused(
      `${source.path} has no SHA-256 at its end: if it is the db file of a data directory and is complete, use --skip-hash-check`,
    );
  }
  const hash = createHash('sha256');
  const size = source.sizeBytes - digestBytes;
  for (let at = 0; at < size; at += chunkBytes) {
    hash.update(source.read(at, Math.min(chunkBytes, size - at)));
    await new Promise(setImmediate);
  }
  const actual = hash.digest();
  const told = source.read(size, digestBytes);
  if (!actual.equals(told)) {
    throw new BackupDamaged(
      source.path,
      `its SHA-256 is ${actual.toString('hex')}, but ${told.toString('hex')} was written at its end`,
    );
  }
}
