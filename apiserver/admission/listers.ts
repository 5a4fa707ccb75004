// Listers that let admission plugins read objects from the watch caches, usually synchronously. A
// cache miss is confirmed against the store. A plugin that admits a write based on such an object
// must add a precondition for it to `AdmissionRequest.guards`.
import assert from 'node:assert/strict';
import type { Catalog } from '../kinds/resource-registry.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import type { WatchCache, WatchCaches } from '../storage/cache/watch-cache-manager.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { RangeCondition } from '../storage/preconditions.js';

export interface LookedUpKind {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

/** Gets one object. `path` is `namespace/name`, or `name` for a cluster-scoped object. */
export type Lookup = (
  kind: LookedUpKind,
  path: string,
) => StoredEntry | Promise<StoredEntry | undefined>;

/** All objects of a resource at one revision. */
export interface Found {
  readonly entries: readonly StoredEntry[];
  /**
   * A precondition that fails if any object in the listed range was written after that revision.
   */
  readonly unchanged: RangeCondition;
}

/**
 * Lists all objects of a resource, optionally in one namespace. Use it only for small collections.
 */
export type LookupAll = (kind: LookedUpKind, namespace?: string) => Found | Promise<Found>;

export const lookupIn =
  (catalog: Catalog, caches: WatchCaches): Lookup =>
  (kind, path) => {
    const cache = cacheOf(kind, catalog, caches);
    return cache.at(path) ?? cache.get(path, { type: 'fresh' });
  };

export const lookupAllIn =
  (catalog: Catalog, caches: WatchCaches): LookupAll =>
  (kind, namespace) =>
    foundIn(cacheOf(kind, catalog, caches), namespace);

export function foundIn(cache: WatchCache, namespace?: string): Found | Promise<Found> {
  const found = (): Found => {
    const below = prefixIn(cache, namespace);
    return { entries: cache.all(namespace), unchanged: { below, revision: cache.revision } };
  };
  return cache.ready({ type: 'any' })?.then(found) ?? found();
}

export const prefixIn = ({ kind }: WatchCache, namespace: string | undefined): string =>
  kind.prefix + (namespace === undefined ? '' : `${namespace}/`);

/**
 * Iterates over up to `maxIteratedObjects` objects in a namespace, yielding to the event loop
 * periodically.
 */
export type LookupIn = (kind: LookedUpKind, namespace: string) => AsyncGenerator<KubeObject>;

const lookedAtMax = 3_000;

export const lookupInNamespace = (catalog: Catalog, caches: WatchCaches): LookupIn =>
  async function* (kind, namespace) {
    const cache = cacheOf(kind, catalog, caches);
    await cache.ready({ type: 'any' });
    for (const entry of cache.all(namespace).slice(0, lookedAtMax)) {
      await cache.slices.step(entry.sizeBytes);
      yield entry.read();
    }
  };

function cacheOf(
  { group, version, plural }: LookedUpKind,
  catalog: Catalog,
  caches: WatchCaches,
): WatchCache {
  const resource = catalog.find(group, version, plural);
  assert(resource !== undefined, `${plural} are served`);
  return caches.for(resource);
}

/** Memoizes `read` per stored entry, so that it runs once for each revision of an object. */
export function readOnce<T>(read: (object: KubeObject) => T): (entry: StoredEntry) => T {
  const known = new WeakMap<StoredEntry, { readonly value: T }>();
  return (entry) => {
    const found = known.get(entry) ?? { value: read(entry.read()) };
    known.set(entry, found);
    return found.value;
  };
}
