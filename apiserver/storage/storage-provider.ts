// Builds the ResourceStorage of each resource on first use, and holds what they all share.
import type { Clock } from '../../runtime/time/clock.ts';
import type { FaultInjector, KeyValueStore, Tracer } from '../../store/index.ts';
import type { WatchCache, WatchCacheManager } from './cache/watch-cache-manager.ts';
import type { Fence } from './fence.ts';
import { KeyLocks, LockHandle } from './key-locks.ts';
import type { KeyLayout } from './keys.ts';
import { ResourceStorage } from './resource-storage.ts';
import type { Timeline } from './revision-timeline.ts';
import type { StoredResource, WriteRules } from './storage-types.ts';

export interface StorageDeps<Resource> {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly layout: KeyLayout;
  readonly caches: WatchCacheManager;
  readonly writeRulesOf: (resource: Resource) => WriteRules;
  /** See `WriteDeps.startsFromCache`. */
  readonly startsFromCache?: boolean | undefined;
  /** Records which user wrote each revision, for the history endpoints. */
  readonly timeline?: Timeline | undefined;
  readonly trace?: Tracer | undefined;
  readonly faultInjector?: FaultInjector | undefined;
}

export class StorageProvider<Resource extends StoredResource> {
  readonly #deps: StorageDeps<Resource>;
  readonly #locks: KeyLocks;
  readonly #fence: Fence | undefined;
  /** A storage lives as long as its watch cache, which is replaced when a CRD changes. */
  readonly #byCache = new WeakMap<WatchCache, ResourceStorage>();

  constructor(deps: StorageDeps<Resource>, locks = new KeyLocks(), fence?: Fence) {
    this.#deps = deps;
    this.#locks = locks;
    this.#fence = fence;
  }

  for(resource: Resource): ResourceStorage {
    const cache = this.#deps.caches.for(resource);
    return this.#byCache.get(cache) ?? this.#build(resource, cache);
  }

  /**
   * Returns a provider for a leader's controllers, with the same caches and locks. `fence` rejects
   * its writes once that leadership term has ended, so that a former leader cannot write.
   */
  fencedBy(fence: Fence): StorageProvider<Resource> {
    return new StorageProvider(this.#deps, this.#locks, fence);
  }

  /**
   * Lends a handle to a caller that runs its own read-modify-write loop. The handle holds no lock
   * until `work` acquires a key with it, and is released when `work` ends.
   */
  async withLockHandle<T>(work: (lock: LockHandle) => Promise<T>): Promise<T> {
    const lock = new LockHandle(this.#locks);
    try {
      return await work(lock);
    } finally {
      lock.release();
    }
  }

  #build(resource: Resource, cache: WatchCache): ResourceStorage {
    const { writeRulesOf, ...shared } = this.#deps;
    const storage = new ResourceStorage({
      ...shared,
      locks: this.#locks,
      fence: this.#fence,
      resource,
      cache,
      rules: writeRulesOf(resource),
    });
    this.#byCache.set(cache, storage);
    return storage;
  }
}
