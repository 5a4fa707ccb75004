// The keys of etcd's `meta` bucket, and a helper that derives the store revision from entries.
import { Buffer } from 'node:buffer';
import { parseRevisionKey } from '../state/mvcc/revision.js';
import type { BucketName, BucketEntry } from '../backend/backend.js';
import { indexKey, termKey } from '../backend/write-buffer.js';

export const metaKey = {
  index: indexKey,
  term: termKey,
  confState: Buffer.from('confState'),
  storageVersion: Buffer.from('storageVersion'),
  scheduled: Buffer.from('scheduledCompactRev'),
  finished: Buffer.from('finishedCompactRev'),
} as const;

/** The etcd release whose storage schema frontdesk uses. */
export const storageVersion = '3.6.0';

/**
 * Returns a lower bound on the store revision, or 0 if the entry implies none. Compaction markers
 * count, because the key entries of a compacted revision may have been removed.
 */
export function revisionImpliedBy(table: BucketName, { key, value }: BucketEntry): number {
  if (table === 'key') return parseRevisionKey(key).main;
  const { scheduled, finished } = metaKey;
  const isCompactionMarker =
    table === 'meta' && [scheduled, finished].some((name) => name.compare(key) === 0);
  return isCompactionMarker ? parseRevisionKey(value).main : 0;
}
