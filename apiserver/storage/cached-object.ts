// On an external etcd, the first attempt takes the object from the watch cache, as kube-apiserver
// does, which saves one of two calls. The transaction's comparison confirms that object. An attempt
// that ends without a transaction, in an error or a no-op, confirms it with a read.
//
// The embedded store is always read. The cache would save it only 3% of a Pod's update, and would
// make a no-op pass through admission again if another write overlaps it.
import type { KeyValue } from '../../store/index.ts';
import type { StoredEntry } from './cache/entry.ts';
import type { LockHandle } from './key-locks.ts';
import type { WriteTarget } from './write-target.ts';

export type CachedValue = Pick<KeyValue, 'value' | 'modRevision'>;

/** Returns the object's cache entry, if an attempt on it is likely to succeed. */
export function findCachedObject(target: WriteTarget, lock: LockHandle): CachedValue | undefined {
  const { isDryRun, expectedRevision, keepsStoredFields } = target.options;
  const { startsFromCache, storageVersion } = target.deps;
  if (startsFromCache !== true || isDryRun || storageVersion.usesWebhook) return undefined;
  // A cached custom resource may have been pruned, and then lacks fields that such a write must keep.
  if (keepsStoredFields === true) return undefined;
  const entry = cacheEntryOf(target);
  const value = entry?.decodableBytes;
  if (entry === undefined || value === undefined) return undefined;
  const isStale = entry.isSuperseded || entry.revision !== (expectedRevision ?? entry.revision);
  if (isStale || lock.isHeldByOthers(target.location.lockKey)) return undefined;
  return { value, modRevision: entry.revision };
}

/** Keeps later writes from starting with the cached object, until the cache has this revision. */
export function supersedeCachedObject(target: WriteTarget, revision: number): void {
  const entry = target.deps.startsFromCache === true ? cacheEntryOf(target) : undefined;
  if (entry !== undefined && entry.revision < revision) entry.isSuperseded = true;
}

const cacheEntryOf = ({ deps: { cache }, location }: WriteTarget): StoredEntry | undefined =>
  cache.at(location.key.slice(cache.kind.prefix.length));
