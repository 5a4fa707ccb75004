// Saves a snapshot in etcdctl's format: the database followed by its SHA-256. The file is written
// with a `.part` suffix and then renamed, so the final path only ever holds a complete, durable
// file.
import { createHash } from 'node:crypto';
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { NodeSnapshot } from '../member-api.js';
import { syncPath } from '../../runtime/files/sync-path.js';
import { resemblesBbolt } from './bbolt-format.js';
import { openFile } from './byte-source.js';
import { BackupDamagedError } from './errors.js';
import { checkDigest, hasWholePages } from './digest.js';
import { readHeader } from './other-formats.js';

export interface SaveResult {
  /** The file size, including the digest. */
  readonly sizeBytes: number;
}

export const partSuffix = '.part';

/**
 * Whether a file is empty or looks like a snapshot, which may be truncated or damaged. A bbolt file
 * without a digest is the database of etcd or of another program.
 */
export function mayBeSnapshot(path: string): boolean {
  const source = openFile(path);
  try {
    return resemblesBbolt(readHeader(source)) && !hasWholePages(source);
  } finally {
    source.close();
  }
}

/** @throws BackupDamagedError if the snapshot is truncated, or an I/O error. */
export async function saveSnapshot(path: string, snapshot: NodeSnapshot): Promise<SaveResult> {
  return writeAtomically(path, async (write) => {
    const hash = createHash('sha256');
    let bytes = 0;
    for await (const chunk of snapshot.chunks) {
      hash.update(chunk);
      bytes += chunk.length;
      await write(chunk);
    }
    if (bytes !== snapshot.sizeBytes)
      throw new BackupDamagedError(path, `it has ${bytes} bytes, expected ${snapshot.sizeBytes}`);
    await write(hash.digest());
  });
}

/**
 * @param chunks the stream that a server sends: the database, then its digest.
 * @throws BackupRejectedError or BackupDamagedError if the digest is missing or wrong, or an I/O
 * error.
 */
export async function saveStream(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<SaveResult> {
  return writeAtomically(path, async (write) => {
    for await (const chunk of chunks) await write(chunk);
  });
}

async function writeAtomically(
  path: string,
  produce: (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
): Promise<SaveResult> {
  const part = `${path}${partSuffix}`;
  let sizeBytes = 0;
  try {
    const file = await open(part, 'w', 0o600);
    try {
      await produce(async (bytes) => {
        await writeAll(file, bytes);
        sizeBytes += bytes.length;
      });
      await file.sync();
    } finally {
      await file.close();
    }
    await verifySavedFile(part);
    await rename(part, path);
  } catch (error) {
    await rm(part, { force: true });
    throw error;
  }
  syncPath(dirname(path));
  return { sizeBytes };
}

async function writeAll(file: FileHandle, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, bytes.length - done)).bytesWritten;
}

/** Verifies the digest by reading the file back. */
async function verifySavedFile(path: string): Promise<void> {
  const source = openFile(path);
  try {
    await checkDigest(source);
  } finally {
    source.close();
  }
}
