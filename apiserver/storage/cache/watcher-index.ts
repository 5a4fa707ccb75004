// Indexes the watchers of one kind by object, by namespace or as cluster-wide, so that an event
// visits only the watchers that may match it.
import { namespaceOf } from './entry.js';
import type { CacheWatcher } from './cache-watcher.js';

export class WatcherIndex {
  readonly #all = new Set<CacheWatcher>();
  readonly #byNamespace = new Map<string, Set<CacheWatcher>>();
  readonly #byPath = new Map<string, Set<CacheWatcher>>();
  readonly #isNamespaced: boolean;
  #count = 0;

  constructor(isNamespaced: boolean) {
    this.#isNamespaced = isNamespaced;
  }

  get size(): number {
    return this.#count;
  }

  add(watcher: CacheWatcher): void {
    this.#count++;
    const [map, key] = this.#bucketOf(watcher);
    if (map === undefined) {
      this.#all.add(watcher);
      return;
    }
    const set = map.get(key);
    if (set === undefined) map.set(key, new Set([watcher]));
    else set.add(watcher);
  }

  delete(watcher: CacheWatcher): void {
    const [map, key] = this.#bucketOf(watcher);
    if (map === undefined) {
      if (this.#all.delete(watcher)) this.#count--;
      return;
    }
    const set = map.get(key);
    if (set?.delete(watcher) === true) this.#count--;
    if (set?.size === 0) map.delete(key);
  }

  forEach(path: string, visit: (watcher: CacheWatcher) => void): void {
    this.#all.forEach(visit);
    if (this.#byNamespace.size > 0) this.#byNamespace.get(namespaceOf(path))?.forEach(visit);
    if (this.#byPath.size > 0) this.#byPath.get(path)?.forEach(visit);
  }

  allWatchers(): readonly CacheWatcher[] {
    return [this.#all, ...this.#byNamespace.values(), ...this.#byPath.values()].flatMap((set) => [
      ...set,
    ]);
  }

  #bucketOf({ options }: CacheWatcher): [Map<string, Set<CacheWatcher>> | undefined, string] {
    const { namespace, name } = options;
    if (!this.#isNamespaced) return name === undefined ? [undefined, ''] : [this.#byPath, name];
    if (namespace === undefined) return [undefined, ''];
    return name === undefined
      ? [this.#byNamespace, namespace]
      : [this.#byPath, `${namespace}/${name}`];
  }
}
