// Computes etcd's HashKV, which is equal on consistent members regardless of how far their
// background compactions have progressed. It is the CRC-32C of the bucket name, followed by each
// entry's key and value.
//
// An entry at or below the compaction revision is hashed only if it is its key's latest live
// version at the requested revision. As in etcd, if no key is live at that revision, the compaction
// revision is used instead.
import { crc32c } from '../../backend/crc32c.ts';
import { recordAt, type KeyIndex } from './key-index.ts';
import type { Keyspace } from './keyspace.ts';
import { parseRevisionKey } from './revision.ts';
import { decodeKeyValue } from '../codec.ts';
import type { ActiveReads } from './active-reads.ts';
import { keyToString } from '../../backend/sorted-map.ts';
import type { BucketEntry, Backend } from '../../backend/backend.ts';
import type { WriteBuffer } from '../../backend/write-buffer.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';

export interface KeyHash {
  readonly hash: number;
  /** -1 if the store was never compacted. */
  readonly compactRevision: number;
  readonly hashRevision: number;
}

const entriesPerStep = 1_000;
const bytesPerStep = 2 ** 20;

export interface HashedState {
  readonly backend: Backend;
  readonly buffer: WriteBuffer;
  readonly keyspace: Keyspace;
  readonly reads: ActiveReads;
}

export interface HashRequest {
  readonly revision: number;
  /** The revision of the last compaction. */
  readonly compactedAt: number;
  /** Checked between steps. The caller must cancel if a compaction may delete what is hashed. */
  readonly isCanceled: () => boolean;
}

/**
 * Flushes pending writes and hashes the keyspace incrementally.
 * @returns undefined if it was canceled.
 * @throws StoreError 'stopped'.
 */
export async function computeHashKv(
  { backend, buffer, keyspace, reads }: HashedState,
  { revision, compactedAt, isCanceled }: HashRequest,
): Promise<KeyHash | undefined> {
  const end = reads.begin(revision);
  const isInvalidated = (): boolean => {
    reads.check();
    return isCanceled();
  };
  try {
    // The revision may belong to a log entry that is still being applied and cannot be flushed yet.
    await buffer.whenEntryApplied();
    reads.check();
    await buffer.flush();
    if (isInvalidated()) return undefined;
    const hash = await hashKeyspace(
      backend,
      keyspace.index,
      { revision, compactedAt },
      isInvalidated,
    );
    return hash === undefined
      ? undefined
      : { hash, compactRevision: compactedAt, hashRevision: revision };
  } finally {
    end();
  }
}

async function hashKeyspace(
  backend: Backend,
  index: KeyIndex,
  { revision, compactedAt }: { readonly revision: number; readonly compactedAt: number },
  isInvalidated: () => boolean,
): Promise<number | undefined> {
  const liveAtRevision = hasLiveKey(index, revision) ? revision : compactedAt;
  let hash = crc32c(0, Buffer.from('key'));
  let next: Uint8Array | undefined = new Uint8Array(0);
  while (next !== undefined) {
    let entryCount = 0;
    let bytes = 0;
    const start: Uint8Array = next;
    next = undefined;
    for (const entry of backend.scan('key', start)) {
      if (entryCount++ === entriesPerStep || bytes > bytesPerStep) {
        next = Uint8Array.from(entry.key);
        break;
      }
      bytes += entry.value.length;
      const { main } = parseRevisionKey(entry.key);
      if (main > revision) break;
      if (main > compactedAt || isLatestLive(entry, index, liveAtRevision))
        hash = crc32c(crc32c(hash, entry.key), entry.value);
    }
    if (next !== undefined) await yieldToEventLoop();
    if (isInvalidated()) return undefined;
  }
  return hash;
}

/** Returns true if this is the key's latest live version at `revision`. Tombstones never count. */
function isLatestLive({ key, value }: BucketEntry, index: KeyIndex, revision: number): boolean {
  const { main, sub, tombstone } = parseRevisionKey(key);
  if (tombstone) return false;
  const entry = index.get(keyToString(decodeKeyValue(value).key));
  const newest = entry && recordAt(entry, revision);
  return newest?.main === main && newest.sub === sub;
}

function hasLiveKey(index: KeyIndex, revision: number): boolean {
  let isFound = false;
  index.forRange({ start: '', end: undefined }, (entry) => {
    isFound = (recordAt(entry, revision)?.version ?? 0) > 0;
    return !isFound;
  });
  return isFound;
}
