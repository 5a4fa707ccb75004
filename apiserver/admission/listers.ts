// Listers that let admission plugins read objects from the watch caches, usually synchronously. A
// cache miss is confirmed against the store. A plugin that admits a write based on such an object
// must add a precondition for it to `AdmissionRequest.preconditions`.
import assert from 'node:assert/strict';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import type { WatchCache, WatchCacheManager } from '../storage/cache/watch-cache-manager.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { RangeCondition } from '../storage/preconditions.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';

export interface ListerResource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

export const namespaces: ListerResource = { group: '', version: 'v1', plural: 'namespaces' };
export const nodes: ListerResource = { group: '', version: 'v1', plural: 'nodes' };

/** Gets one object. `path` is `namespace/name`, or `name` for a cluster-scoped object. */
export type EntryGetter = (
  kind: ListerResource,
  path: string,
) => StoredEntry | Promise<StoredEntry | undefined>;

/** All objects of a resource at one revision. */
export interface ListerSnapshot {
  readonly entries: readonly StoredEntry[];
  /**
   * A precondition that fails if any object in the listed range was written after that revision.
   */
  readonly unchanged: RangeCondition;
}

/**
 * Lists all objects of a resource, optionally in one namespace. Use it only for small collections.
 */
export type EntryLister = (
  kind: ListerResource,
  namespace?: string,
) => ListerSnapshot | Promise<ListerSnapshot>;

export const createEntryGetter =
  (resources: ResourceRegistry, caches: WatchCacheManager): EntryGetter =>
  (kind, path) => {
    const cache = cacheOf(kind, resources, caches);
    return cache.at(path) ?? cache.get(path, { type: 'fresh' });
  };

export const createEntryLister =
  (resources: ResourceRegistry, caches: WatchCacheManager): EntryLister =>
  (kind, namespace) =>
    snapshotCache(cacheOf(kind, resources, caches), namespace);

export function snapshotCache(
  cache: WatchCache,
  namespace?: string,
): ListerSnapshot | Promise<ListerSnapshot> {
  const takeSnapshot = (): ListerSnapshot => {
    const prefix = cacheKeyPrefix(cache, namespace);
    return { entries: cache.all(namespace), unchanged: { prefix, revision: cache.revision } };
  };
  return cache.ready({ type: 'any' })?.then(takeSnapshot) ?? takeSnapshot();
}

const cacheKeyPrefix = ({ kind }: WatchCache, namespace: string | undefined): string =>
  kind.prefix + (namespace === undefined ? '' : `${namespace}/`);

/**
 * Iterates over up to `maxIteratedObjects` objects in a namespace, yielding to the event loop
 * periodically.
 */
export type NamespaceIterator = (
  kind: ListerResource,
  namespace: string,
) => AsyncGenerator<KubeObject>;

const maxIteratedObjects = 3_000;

export const createNamespaceIterator = (
  resources: ResourceRegistry,
  caches: WatchCacheManager,
): NamespaceIterator =>
  async function* (kind, namespace) {
    const cache = cacheOf(kind, resources, caches);
    await cache.ready({ type: 'any' });
    for (const entry of cache.all(namespace).slice(0, maxIteratedObjects)) {
      await yieldBeforeItem(entry.sizeBytes);
      yield entry.read();
    }
  };

function cacheOf(
  { group, version, plural }: ListerResource,
  resources: ResourceRegistry,
  caches: WatchCacheManager,
): WatchCache {
  const resource = resources.find(group, version, plural);
  assert(resource !== undefined, `${plural} are served`);
  return caches.for(resource);
}

/** Memoizes `read` per stored entry, so that it runs once for each revision of an object. */
export function memoizeByEntry<T>(read: (object: KubeObject) => T): (entry: StoredEntry) => T {
  const cache = new WeakMap<StoredEntry, { readonly value: T }>();
  return (entry) => {
    let cached = cache.get(entry);
    if (cached === undefined) cache.set(entry, (cached = { value: read(entry.read()) }));
    return cached.value;
  };
}
