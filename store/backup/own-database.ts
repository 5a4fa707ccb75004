// Reads the database file of a stopped member, so that it can be restored like a snapshot.
import { join, resolve } from 'node:path';
import { bucketNames, type BucketName } from '../backend/backend.ts';
import { committedEntries } from '../backend/chunked-commit.ts';
import { hasLmdbHeader } from '../backend/meta-pages.ts';
import { readApplied } from '../state/state.ts';
import { BackupRejectedError } from './errors.ts';
import { copyOwnBackend } from './copy-own-backend.ts';
import type { ByteSource } from './byte-source.ts';
import type { Buckets } from './import-buckets.ts';

export const isOwnDatabase = (source: ByteSource): boolean =>
  hasLmdbHeader(source.read(0, Math.min(source.sizeBytes, 512)));

/** @throws BackupRejectedError if the member is running or has no data, or BackendDamagedError. */
export async function withOwnDatabase<T>(
  path: string,
  onDamage: (message: string) => void,
  use: (buckets: Buckets) => Promise<T>,
): Promise<T> {
  const member = resolve(path, '..', '..');
  const isInDataDir = resolve(path) === join(member, 'snap', 'db');
  // The caller reports that later writes are lost, whether or not the member stopped cleanly.
  const backend = await copyOwnBackend(isInDataDir ? member : undefined, path, { onDamage });
  try {
    if (readApplied(backend).index === 0)
      throw new BackupRejectedError(
        `${path} is an empty database, which a start creates if the file is missing: restore the file that it replaced, or a snapshot`,
      );
    const committed = committedEntries(backend);
    return await use({ bucketNames, entries: (bucket: BucketName) => committed.scan(bucket) });
  } finally {
    await backend.close();
  }
}
