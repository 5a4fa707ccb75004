// The object that a write addresses, and what the steps of that write share.
import type { Clock } from '../../runtime/time/clock.ts';
import type { FaultInjector, KeyValueStore, Tracer } from '../../store/index.ts';
import type { WatchCache, WatchCacheManager } from './cache/watch-cache-manager.ts';
import type { Fence } from './fence.ts';
import type { KeyLocks } from './key-locks.ts';
import type { Timeline } from './revision-timeline.ts';
import type { ObjectLocation, StoredResource, WriteOptions, WriteRules } from './storage-types.ts';
import type { StorageVersion } from './storage-version.ts';

/** The dependencies that all writes of one resource share. */
export interface WriteDeps {
  readonly resource: StoredResource;
  readonly rules: WriteRules;
  readonly storageVersion: StorageVersion;
  readonly cache: WatchCache;
  readonly caches: Pick<WatchCacheManager, 'reached'>;
  /** cluster/server/storage-backend/create-storage.ts lists the layers behind it. */
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Set if reading the store costs more than an occasional attempt on a stale object. */
  readonly startsFromCache?: boolean | undefined;
  readonly locks: KeyLocks;
  /** Set for the writes of controllers. */
  readonly fence: Fence | undefined;
  readonly timeline?: Timeline | undefined;
  readonly trace?: Tracer | undefined;
  readonly faultInjector?: FaultInjector | undefined;
}

export interface WriteTarget {
  readonly deps: WriteDeps;
  readonly location: ObjectLocation;
  readonly options: WriteOptions;
}
