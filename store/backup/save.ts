// Saves a snapshot in etcdctl's format: the database followed by its SHA-256.
import { createHash } from 'node:crypto';
import type { NodeSnapshot } from '../member-api.ts';
import { privateMode } from '../../runtime/files/protect-secret.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { resemblesBbolt } from './bbolt-format.ts';
import { openFile } from './byte-source.ts';
import { BackupDamagedError } from './errors.ts';
import { checkDigest, digestBytes, hasWholePages } from './digest.ts';
import { readHeader } from './other-formats.ts';

export interface SaveResult {
  /** The file size, including the digest. */
  readonly sizeBytes: number;
}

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
  const options = { mode: privateMode, verify: verifySavedFile };
  await replaceFile(path, appendDigest(path, snapshot), options);
  return { sizeBytes: snapshot.sizeBytes + digestBytes };
}

/**
 * Saves to a path that the user has named, which may be a pipe.
 * @param chunks the stream that a server sends: the database, then its digest.
 * @throws BackupDamagedError if the digest is missing or wrong, or an I/O error.
 */
export function saveStream(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  return writeOutput(path, verifyStream(chunks), { holdsSecrets: true, verify: verifySavedFile });
}

async function* appendDigest(path: string, snapshot: NodeSnapshot): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of snapshot.chunks) {
    hash.update(chunk);
    bytes += chunk.length;
    yield chunk;
  }
  if (bytes !== snapshot.sizeBytes)
    throw new BackupDamagedError(path, `it has ${bytes} bytes, expected ${snapshot.sizeBytes}`);
  yield hash.digest();
}

/** A pipe cannot be read back, so the bytes are verified as they pass. */
async function* verifyStream(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  let lastBytes = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = Buffer.concat([lastBytes, chunk]);
    hash.update(bytes.subarray(0, -digestBytes));
    lastBytes = bytes.subarray(-digestBytes);
    yield chunk;
  }
  if (!hash.digest().equals(lastBytes))
    throw new BackupDamagedError('the snapshot', 'it does not end with its SHA-256');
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
