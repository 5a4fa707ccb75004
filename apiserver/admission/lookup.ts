// What plugins look up: objects in the watch caches, which costs no turn of the event loop. Only the store can say that there is
// none. Whoever lets a write pass because of what it found guards the write with it (AdmissionRequest.guards).
import assert from 'node:assert/strict';
import type { Catalog } from '../kinds/catalog.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import type { WatchCache, WatchCaches } from '../storage/cache/watch-cache.js';
import type { KubeObject } from '../object/kube-object.js';
import type { RangeCondition } from '../storage/guarded-write.js';

export interface LookedUpKind {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

/** `path`: `namespace/name`, or `name` of what has no namespace. */
export type Lookup = (
  kind: LookedUpKind,
  path: string,
) => StoredEntry | Promise<StoredEntry | undefined>;

/** All of a kind, as they were at one revision. */
export interface Found {
  readonly entries: readonly StoredEntry[];
  /** That nothing of the kind was written since. */
  readonly unchanged: RangeCondition;
}

/** Of small kinds only. `namespace`: those in it. */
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

/** As many of a namespace as somebody waits for, one after the other; others have their turns between them. */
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

/** What is read of an object, once for each time that it is written. */
export function readOnce<T>(read: (object: KubeObject) => T): (entry: StoredEntry) => T {
  const known = new WeakMap<StoredEntry, { readonly value: T }>();
  return (entry) => {
    const found = known.get(entry) ?? { value: read(entry.read()) };
    known.set(entry, found);
    return found.value;
  };
}
