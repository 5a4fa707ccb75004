// Splits a very large commit into chunks, because preparing it at once would block the event loop
// for seconds. The entries of new revisions are written first, under a marker that names the first
// uncommitted revision. The last chunk removes the marker and updates the applied index. Readers
// that use committedEntries() therefore always see the state after some log entry.
//
// Entries left behind by a crash are deleted at the next start. Otherwise, a later commit of fewer
// log entries would remove the marker and expose them.
import { setImmediate } from 'node:timers';
import {
  encodeCounter,
  type BucketName,
  type BucketEntry,
  type Backend,
  type BackendView,
  type BackendWrite,
} from './backend.ts';

const markerKey = Buffer.from('revisionAhead');

/** @param revision the last revision that is completely committed to the backend. */
export async function commitInChunks(
  backend: Backend,
  writes: readonly BackendWrite[],
  revision: number,
  maxChunkWrites: number,
): Promise<void> {
  if (writes.length <= maxChunkWrites) return backend.commit(writes);
  const marker = { bucket: 'meta', key: markerKey } as const;
  const value = encodeCounter(revision + 1);
  const last: BackendWrite[] = [];
  let chunk: BackendWrite[] = [{ ...marker, value }];
  for (const [at, write] of writes.entries()) {
    (canWriteEarly(write) ? chunk : last).push(write);
    if (chunk.length <= maxChunkWrites && at < writes.length - 1) continue;
    await backend.commit(chunk);
    chunk = [{ ...marker, value }];
    // Yield explicitly, because an in-memory backend commits without waiting.
    await new Promise(setImmediate);
  }
  // The marker has no value here, which deletes it.
  return backend.commit([...last, marker]);
}

/** Deletes the entries of an interrupted chunked commit. Call it before writing to a backend. */
export async function dropUncommittedEntries(
  backend: Backend,
  maxChunkWrites = 5_000,
): Promise<void> {
  const first = backend.get('meta', markerKey);
  if (!first) return;
  for (;;) {
    const deletions: BackendWrite[] = [];
    for (const { key } of backend.scan('key', first)) {
      deletions.push({ bucket: 'key', key: Uint8Array.from(key) });
      if (deletions.length === maxChunkWrites) break;
    }
    if (deletions.length === 0) break;
    await backend.commit(deletions);
  }
  await backend.commit([{ bucket: 'meta', key: markerKey }]);
}

/** A new entry of the `key` bucket can be written early, because nothing refers to it yet. */
const canWriteEarly = ({ bucket, value }: BackendWrite): boolean =>
  bucket === 'key' && value !== undefined;

type BackendReader = Pick<BackendView, 'get' | 'scan'>;

/** Hides the entries of a chunked commit that has not finished. */
export function committedEntries(backend: BackendReader): BackendReader {
  const firstUncommitted = backend.get('meta', markerKey);
  if (!firstUncommitted) return backend;
  return {
    get: (bucket, key) =>
      isUncommitted(firstUncommitted, bucket, key) ? undefined : backend.get(bucket, key),
    *scan(bucket, start): Iterable<BucketEntry> {
      for (const entry of backend.scan(bucket, start)) {
        if (!isUncommitted(firstUncommitted, bucket, entry.key)) yield entry;
        else if (bucket === 'key') return;
      }
    },
  };
}

export function committedView(view: BackendView): BackendView {
  const committed = committedEntries(view);
  return {
    ...view,
    get: (bucket, key) => committed.get(bucket, key),
    scan: (bucket, start) => committed.scan(bucket, start),
    close: () => {
      view.close();
    },
  };
}

/** Keys in the `key` bucket start with their revision, in the same encoding as the marker. */
function isUncommitted(first: Uint8Array, bucket: BucketName, key: Uint8Array): boolean {
  if (bucket === 'meta') return Buffer.compare(key, markerKey) === 0;
  return bucket === 'key' && Buffer.compare(key.subarray(0, first.length), first) >= 0;
}
