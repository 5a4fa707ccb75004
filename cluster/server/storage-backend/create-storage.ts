// Composes the layers between the REST handlers and the store. From the top:
//
//   ResourceStorage   one per resource. It traces its writes, and fences those of controllers.
//   WatchCacheManager serves its reads.
//   EncryptingStore   only if the data can be encrypted. All that is above sees plain values.
//   HeapGuardStore    only with --etcd-servers. The embedded member checks the heap itself.
//   context.store     the backend: an etcd client, or the embedded member (open-store.ts). Either
//                     retries a read that a leader change has interrupted.
import {
  isResourceQuota,
  quotaUsageHook,
} from '../../../apiserver/admission/plugins/resource-quota/usage-tracker.ts';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { allocationHook } from '../../../apiserver/storage/allocations.ts';
import { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import type { KeyLayout } from '../../../apiserver/storage/keys.ts';
import { nodePortBitmapHook } from '../../../apiserver/storage/node-port-bitmap.ts';
import { StorageProvider } from '../../../apiserver/storage/storage-provider.ts';
import type { WriteRules } from '../../../apiserver/storage/storage-types.ts';
import type { KeyValueStore } from '../../../store/index.ts';
import type { ServerContext } from '../server-context.ts';
import { createKeyToResource } from '../serving/key-to-resource.ts';
import { HeapGuardStore } from './heap-guard-store.ts';

type StorageContext = Pick<ServerContext, 'store' | 'clock' | 'memory'> &
  Partial<
    Pick<
      ServerContext,
      'encryption' | 'managedEncryption' | 'trace' | 'timeline' | 'faultInjector' | 'isExternal'
    >
  >;

export interface StorageLayers {
  readonly storage: StorageProvider<Resource>;
  readonly caches: WatchCacheManager;
  /** The store above the encryption layer. */
  readonly store: KeyValueStore;
}

export function createStorage(
  context: StorageContext,
  resources: ResourceRegistry,
  layout: KeyLayout,
): StorageLayers {
  const { store: backend, clock, memory } = context;
  const { encryption, managedEncryption, trace, timeline, faultInjector, isExternal } = context;
  const guarded = isExternal ? new HeapGuardStore(backend, memory) : backend;
  const reloadUnreadable = (): void => {
    caches.reloadUnreadable();
  };
  // The caches of an earlier revision are temporary, and a listener would keep them in memory.
  const onKeysReloaded = backend.isHistorical ? undefined : reloadUnreadable;
  const resourceOf = createKeyToResource(resources, layout);
  const store =
    encryption?.wrap(guarded, resourceOf, onKeysReloaded) ??
    managedEncryption?.wrap(guarded, resourceOf) ??
    guarded;
  const caches = new WatchCacheManager(store, layout, clock, { trace, memory });

  const writeRulesOf = (resource: Resource): WriteRules => ({
    hooks: [
      allocationHook(resource, layout),
      quotaUsageHook(resource, { resources, caches, clock }),
      nodePortBitmapHook(resource, layout, store),
    ].filter((hook) => hook !== undefined),
    // Every write under a quota updates it while holding the lock of the namespace's quotas. Under
    // any other lock, a write of the quota itself would keep losing to them.
    locksPerNamespace: isResourceQuota(resource),
  });
  const deps = {
    store,
    clock,
    layout,
    caches,
    writeRulesOf,
    timeline,
    trace,
    faultInjector,
    startsFromCache: isExternal,
  };
  return { storage: new StorageProvider(deps), caches, store };
}
