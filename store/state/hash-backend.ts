// Computes etcd's Hash: the CRC-32C of every bucket's name and entries, in name order. It is only
// useful for comparing files of one member. Consistent members can differ, for example because each
// compacts at its own pace.
import { crc32c } from '../backend/crc32c.ts';
import { committedView } from '../backend/chunked-commit.ts';
import {
  bucketNames,
  type BucketName,
  type Backend,
  type BackendView,
} from '../backend/backend.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

/** These `meta` keys change without any client-visible change. */
const ignoredMetaKeys: ReadonlySet<string> = new Set([
  'consistent_index',
  'term',
  'storageVersion',
]);
const entriesPerStep = 1_000;
const bytesPerStep = 2 ** 20;

/** Hashes a consistent view incrementally. The caller must flush all writes first. */
export async function hashBackend(backend: Backend): Promise<number> {
  const view = committedView(backend.view());
  try {
    let hash = 0;
    for (const bucket of bucketNames.toSorted()) {
      hash = crc32c(hash, Buffer.from(bucket));
      hash = await hashBucket(view, bucket, hash);
    }
    return hash;
  } finally {
    view.close();
  }
}

async function hashBucket(view: BackendView, bucket: BucketName, start: number): Promise<number> {
  let hash = start;
  let next: Uint8Array | undefined = new Uint8Array(0);
  while (next !== undefined) {
    const from: Uint8Array = next;
    next = undefined;
    let entryCount = 0;
    let bytes = 0;
    for (const { key, value } of view.scan(bucket, from)) {
      if (entryCount++ === entriesPerStep || bytes > bytesPerStep) {
        next = Uint8Array.from(key);
        break;
      }
      bytes += value.length;
      if (bucket === 'meta' && ignoredMetaKeys.has(Buffer.from(key).toString('latin1'))) continue;
      hash = crc32c(crc32c(hash, key), value);
    }
    if (next !== undefined) await yieldToEventLoop();
  }
  return hash;
}
