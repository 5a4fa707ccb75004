// The store's contents at the moment the cluster became ready. reset() restores them in one step;
// watches, caches and controllers receive an event for each object that changes.
import type { WatchCacheManager } from '../../apiserver/storage/cache/watch-cache-manager.ts';
import type { Member } from '../../store/index.ts';

/** Resolves when all caches hold the restored state and only its CRDs are served. */
export type RestoreResetPoint = () => Promise<void>;

export async function takeResetPoint(
  member: Pick<Member, 'reset' | 'store'>,
  caches: WatchCacheManager,
): Promise<RestoreResetPoint> {
  // In etcd, the range from the key \0 to the end \0 means all keys.
  const everything = { key: new Uint8Array(1), end: new Uint8Array(1) };
  const { kvs } = await member.store.range(everything);
  const contents = kvs.map(({ key, value }) => ({ key, value }));
  return async () => caches.dispatched(await member.reset(contents));
}
