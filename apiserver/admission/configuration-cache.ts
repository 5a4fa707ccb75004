// Caches compiled webhook configurations, policies and bindings, once per stored revision. They are
// read from the watch cache, so admission costs nothing when there are none, and a new one takes
// effect as soon as this server observes it.
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import type { WatchCacheManager } from '../storage/cache/watch-cache-manager.ts';
import { runIncrementally } from '../../runtime/scheduler/yield.ts';

const none: readonly never[] = [];

export class ConfigurationCache<T> {
  readonly #resources: ResourceRegistry;
  readonly #caches: WatchCacheManager;
  readonly #plural: string;
  readonly #compileObject: (object: KubeObject) => Incremental<T>;
  readonly #cache = new WeakMap<StoredEntry, { readonly value: T } | Promise<T>>();

  /** @param plural a resource in admissionregistration.k8s.io/v1. If `resources` lacks it, the cache is empty. */
  constructor(
    resources: ResourceRegistry,
    caches: WatchCacheManager,
    plural: string,
    compileObject: (object: KubeObject) => Incremental<T>,
  ) {
    this.#resources = resources;
    this.#caches = caches;
    this.#plural = plural;
    this.#compileObject = compileObject;
  }

  /** Returns all compiled objects, sorted by name. */
  all(): readonly T[] | Promise<readonly T[]> {
    const resource = this.#resources.find('admissionregistration.k8s.io', 'v1', this.#plural);
    if (resource === undefined) return none;
    const cache = this.#caches.for(resource);
    const loading = cache.ready({ type: 'any' });
    if (loading === undefined && cache.count(undefined, 1) === 0) return none;
    const readAll = (): readonly T[] | Promise<readonly T[]> => this.#compiled(cache.all());
    return loading === undefined ? readAll() : loading.then(readAll);
  }

  /** Returns synchronously if all entries are already compiled. */
  #compiled(entries: readonly StoredEntry[]): readonly T[] | Promise<readonly T[]> {
    const values: T[] = [];
    for (const entry of entries) {
      const cached = this.#cache.get(entry);
      if (cached === undefined || cached instanceof Promise)
        return Promise.all(entries.map((uncompiled) => this.#compile(uncompiled)));
      values.push(cached.value);
    }
    return values;
  }

  async #compile(entry: StoredEntry): Promise<T> {
    const cached = this.#cache.get(entry);
    if (cached !== undefined) return cached instanceof Promise ? cached : cached.value;
    const pending = runIncrementally(this.#compileObject(entry.read()));
    this.#cache.set(entry, pending);
    const value = await pending;
    this.#cache.set(entry, { value });
    return value;
  }
}
