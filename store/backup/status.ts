// Computes the statistics that `snapshot status` prints, in the same way as etcdutl.
import { Buffer } from 'node:buffer';
import { crc32c } from '../backend/crc32c.ts';
import { keyToString } from '../backend/sorted-map.ts';
import type { BucketEntry } from '../backend/backend.ts';
import { parseRevisionKey } from '../state/mvcc/revision.ts';
import { decodeKeyValue } from '../state/codec.ts';
import { openBbolt } from './bbolt-reader.ts';
import { openFile, type ByteSource } from './byte-source.ts';
import { BackupDamagedError, BackupRejectedError } from './errors.ts';
import { isOwnDatabase } from './own-database.ts';
import { checkDigest, hasDigest, withoutDigest } from './digest.ts';
import { metaKey } from './buckets.ts';
import { rejectOtherFormat } from './other-formats.ts';
import { readSealedKeys } from './sealed-keys.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

export interface BackupStatus {
  /** CRC-32C over the names, keys and values of all buckets. */
  readonly hash: number;
  /** The revision of the last entry in the `key` bucket. */
  readonly revision: number;
  /**
   * The number of live keys, excluding history, as in etcdutl 3.6. Versions up to 3.5 counted the
   * entries of all buckets.
   */
  readonly totalKeys: number;
  /** The database size, excluding the digest. */
  readonly totalBytes: number;
  /** The storage version. It is empty for files from before etcd 3.5. */
  readonly version: string;
  /** The recovery key that opens the file's sealed keys. Absent if it has none. */
  readonly recoveryKeyId?: string;
}

const entriesPerYield = 10_000;

/**
 * Reads the whole file. Unlike etcdutl, it also verifies the digest, if there is one.
 * @throws BackupDamagedError if the file is corrupt, or BackupRejectedError if it is no snapshot.
 */
export async function readBackupStatus(path: string): Promise<BackupStatus> {
  const source = openFile(path);
  try {
    if (isOwnDatabase(source))
      throw new BackupRejectedError(
        `${path} is a member's database, not a snapshot. frontdesk open reads it, and frontdesk recover restores it`,
      );
    rejectOtherFormat(source);
    if (hasDigest(source)) await checkDigest(source);
    return await statusOfSource(source);
  } finally {
    source.close();
  }
}

export async function statusOfSource(source: ByteSource): Promise<BackupStatus> {
  const file = openBbolt(withoutDigest(source));
  const { path } = source;
  let hash = 0;
  let revision = 0;
  let entryCount = 0;
  const keys = new Set<string>();
  const meta = new Map<string, Uint8Array>();
  for (const name of file.bucketNames) {
    hash = crc32c(hash, Buffer.from(name, 'latin1'));
    for (const entry of file.entries(name) ?? []) {
      hash = crc32c(crc32c(hash, entry.key), entry.value);
      if (name === 'key') revision = trackKey(keys, entry, path);
      if (name === 'meta') meta.set(Buffer.from(entry.key).toString('latin1'), entry.value);
      if (++entryCount % entriesPerYield === 0) await yieldToEventLoop();
    }
  }
  const totalBytes = file.meta.pageCount * file.meta.pageBytes;
  const status = { hash, revision, totalKeys: keys.size, totalBytes, version: detectVersion(meta) };
  // A bucket can be read only once from an open file.
  const sealedKeys = readSealedKeys(openBbolt(withoutDigest(source)));
  return sealedKeys ? { ...status, recoveryKeyId: sealedKeys.recoveryKeyId } : status;
}

/** Updates the set of live keys and returns the entry's revision. */
function trackKey(keys: Set<string>, { key, value }: BucketEntry, path: string): number {
  try {
    const { main, tombstone } = parseRevisionKey(key);
    const name = keyToString(decodeKeyValue(value).key);
    if (tombstone) keys.delete(name);
    // --bump-revision writes an entry without a key.
    else if (name !== '') keys.add(name);
    return main;
  } catch (error) {
    throw new BackupDamagedError(path, `an entry of bucket key is invalid: ${String(error)}`);
  }
}

function detectVersion(meta: ReadonlyMap<string, Uint8Array>): string {
  const getMeta = (key: Buffer): Uint8Array | undefined => meta.get(key.toString('latin1'));
  const storedVersion = getMeta(metaKey.storageVersion);
  if (storedVersion) return Buffer.from(storedVersion).toString();
  return getMeta(metaKey.confState) && getMeta(metaKey.term) ? '3.5.0' : '';
}
