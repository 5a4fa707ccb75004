// Reads and writes the objects of one resource, like kube-apiserver's storage.Interface. Reads are
// served from the watch cache. Writes go to the store, with optimistic concurrency.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { encodeUnpooled } from '../../runtime/memory/unpooled.ts';
import type { Op } from '../../store/index.ts';
import { alreadyExists, notFound } from '../apimachinery/api-error.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { allocationsOf, listAllocated } from './allocations.ts';
import type { StoredEntry } from './cache/entry.ts';
import { historicalState, listPage, releaseWhenSent, type ListQuery } from './cache/lists.ts';
import type { ReadVersion, WatchStart } from './cache/read-version.ts';
import type { ListPage, PreparedWatch } from './cache/watch-cache-types.ts';
import type { CacheWatcherOptions } from './cache/cache-watcher.ts';
import type { Codec } from './codec.ts';
import type { KeyLayout } from './keys.ts';
import { ObjectWrite, type Decide } from './object-write.ts';
import type { WriteDeps } from './write-target.ts';
import type { RangeCondition } from './preconditions.ts';
import { StorageVersion } from './storage-version.ts';
import type {
  Allocation,
  Mutation,
  ObjectLocation,
  UpdateFunction,
  WriteOptions,
  WriteResult,
} from './storage-types.ts';

export interface ResourceStorageDeps extends Omit<WriteDeps, 'storageVersion'> {
  readonly layout: KeyLayout;
}

/** The objects of a resource or of one namespace at one revision. */
export interface Snapshot {
  readonly entries: readonly StoredEntry[];
  /** Holds until one of these objects is updated, or another one is created among them. */
  readonly unchanged: RangeCondition;
}

export class ResourceStorage {
  readonly codec: Codec;
  readonly #deps: ResourceStorageDeps & WriteDeps;

  constructor(deps: ResourceStorageDeps) {
    this.codec = deps.cache.kind.codec;
    this.#deps = { ...deps, storageVersion: new StorageVersion(deps.resource, this.codec) };
  }

  /** Returns the object's cache entry, or undefined if it does not exist. */
  get(
    namespace: string | undefined,
    name: string,
    version: ReadVersion,
  ): Promise<StoredEntry | undefined> {
    return this.#deps.cache.get(this.#pathOf(namespace, name), version);
  }

  /** Like `get`, but does not wait. The entry may be stale, and a miss proves nothing. */
  peek(namespace: string | undefined, name: string): StoredEntry | undefined {
    return this.#deps.cache.at(this.#pathOf(namespace, name));
  }

  /** Returns one page of objects, in key order. */
  list(query: ListQuery): Promise<ListPage> {
    return listPage(this.#deps.cache, query);
  }

  /** Returns a page without objects, at a revision that satisfies `version`. */
  async emptyList(version: ReadVersion): Promise<ListPage> {
    const { cache } = this.#deps;
    await cache.ready(version);
    return { revision: cache.revision, entries: [] };
  }

  /** Returns the current objects, for a write that depends on all of them. */
  async snapshot(namespace?: string): Promise<Snapshot> {
    const { cache, layout, resource } = this.#deps;
    await cache.ready({ type: 'fresh' });
    const unchanged = { prefix: layout.prefix(resource, namespace), revision: cache.revision };
    return { entries: cache.all(namespace), unchanged };
  }

  /**
   * Waits until the watch can start. Errors that need an HTTP status are thrown here.
   * @param client Its `hold` is read only if the initial state comes from the store.
   */
  async watch(
    from: WatchStart,
    options: CacheWatcherOptions,
    client?: Pick<ListQuery, 'hold'>,
  ): Promise<PreparedWatch> {
    const { cache, store } = this.#deps;
    const isHistorical = from.type === 'state' && store.isHistorical === true;
    if (!isHistorical) return cache.prepareWatch(from, options);
    // The cache of a past revision is not loaded, so the initial state comes from the store.
    const hold = client?.hold;
    const state = await historicalState(cache, { ...options, hold });
    return cache.prepareWatch({ ...from, entries: releaseWhenSent(state, hold) }, options);
  }

  /** @throws ApiError 400 if the namespace or the name cannot be part of a key. */
  locate(namespace: string | undefined, name: string): ObjectLocation {
    const { layout, resource, rules } = this.#deps;
    const key = layout.key(resource, namespace, name);
    const lockKey = rules.locksPerNamespace ? layout.prefix(resource, namespace) : key;
    return { namespace, name, key, lockKey };
  }

  /**
   * Stores a new object. `prepareAgain` must build it again, and is called only if one of its
   * preconditions fails.
   * @throws ApiError 409 if the object exists.
   */
  create(
    location: ObjectLocation,
    prepared: Mutation,
    options: WriteOptions,
    prepareAgain: () => MaybePromise<Mutation>,
  ): Promise<WriteResult> {
    const write = new ObjectWrite(this.#deps, location, options, (current) => {
      if (current !== undefined)
        throw alreadyExists(this.#deps.resource, location.name, current.object.metadata);
      return prepareAgain();
    });
    return write.run(prepared);
  }

  /**
   * Reads the object, calls `tryUpdate` and commits its outcome. It repeats these steps until no
   * other write has come between them.
   * @throws ApiError 404 if the object does not exist.
   */
  guaranteedUpdate(
    location: ObjectLocation,
    options: WriteOptions,
    tryUpdate: UpdateFunction,
  ): Promise<WriteResult> {
    return this.createOrUpdate(location, options, (current) => {
      if (current === undefined) throw notFound(this.#deps.resource, location.name);
      return tryUpdate(current);
    });
  }

  /** Like `guaranteedUpdate`, but also calls `decide` if the object is missing. A put creates it. */
  createOrUpdate(
    location: ObjectLocation,
    options: WriteOptions,
    decide: Decide,
  ): Promise<WriteResult> {
    return new ObjectWrite(this.#deps, location, options, decide).run();
  }

  /**
   * Removes an object. This is a `guaranteedUpdate`, because finalizers or a grace period can turn
   * a deletion into an update: `tryDelete` then returns a put that marks the object as terminating.
   */
  delete(
    location: ObjectLocation,
    options: WriteOptions,
    tryDelete: UpdateFunction,
  ): Promise<WriteResult> {
    return this.guaranteedUpdate(location, options, tryDelete);
  }

  /** Returns an operation that stores an object as part of another transaction. It runs no hook. */
  putOp(key: string, object: KubeObject): Op {
    return { type: 'put', key: encodeUnpooled(key), value: this.codec.encode(object) };
  }

  /** Returns the cluster IPs and node ports that an object holds, with their full store keys. */
  allocationsOf(object: KubeObject): readonly Allocation[] {
    return allocationsOf(this.#deps.resource, this.#deps.layout, object);
  }

  /** Returns the allocated names below `keyPrefix`, which is relative to the registry root. */
  listAllocated(keyPrefix: string): Promise<ReadonlySet<string>> {
    return listAllocated(this.#deps.store, this.#deps.layout, keyPrefix);
  }

  #pathOf(namespace: string | undefined, name: string): string {
    return this.#deps.resource.scope === 'Namespaced' ? `${namespace ?? ''}/${name}` : name;
  }
}
