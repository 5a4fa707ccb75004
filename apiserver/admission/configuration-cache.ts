// Caches compiled webhook configurations, policies and bindings, once per stored revision. They are
// read from the watch cache, so admission costs nothing when there are none, and a new one takes
// effect as soon as this server observes it.
import assert from 'node:assert/strict';
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import type { Catalog } from '../kinds/resource-registry.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import type { WatchCaches } from '../storage/cache/watch-cache-manager.js';
import { inLaterTurns } from '../../runtime/scheduler/yield.js';

export class Registrations<T> {
  readonly #catalog: Catalog;
  readonly #caches: WatchCaches;
  readonly #plural: string;
  readonly #read: (object: KubeObject) => Steps<T>;
  readonly #known = new WeakMap<StoredEntry, { readonly value: T } | Promise<T>>();

  /** @param plural a resource in admissionregistration.k8s.io/v1 */
  constructor(
    catalog: Catalog,
    caches: WatchCaches,
    plural: string,
    read: (object: KubeObject) => Steps<T>,
  ) {
    this.#catalog = catalog;
    this.#caches = caches;
    this.#plural = plural;
    this.#read = read;
  }

  /** Returns all compiled objects, sorted by name. */
  all(): readonly T[] | Promise<readonly T[]> {
    const resource = this.#catalog.find('admissionregistration.k8s.io', 'v1', this.#plural);
    assert(resource !== undefined, `${this.#plural} are served`);
    const cache = this.#caches.for(resource);
    const loading = cache.ready({ type: 'any' });
    const readAll = (): readonly T[] | Promise<readonly T[]> => this.#compiled(cache.all());
    return loading === undefined ? readAll() : loading.then(readAll);
  }

  /** Returns synchronously if all entries are already compiled. */
  #compiled(entries: readonly StoredEntry[]): readonly T[] | Promise<readonly T[]> {
    const values: T[] = [];
    for (const entry of entries) {
      const known = this.#known.get(entry);
      if (known === undefined || known instanceof Promise)
        return Promise.all(entries.map((each) => this.#compile(each)));
      values.push(known.value);
    }
    return values;
  }

  async #compile(entry: StoredEntry): Promise<T> {
    const known = this.#known.get(entry);
    if (known !== undefined) return known instanceof Promise ? known : known.value;
    const making = inLaterTurns(this.#read(entry.read()));
    this.#known.set(entry, making);
    const value = await making;
    this.#known.set(entry, { value });
    return value;
  }
}
