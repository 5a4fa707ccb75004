// Runs one store watch over the whole registry and dispatches its events to a WatchCache per served
// kind. All caches are at the same revision, so one number tracks their freshness.
import { apiVersionOf } from '../../apimachinery/kube-object.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { Codec } from '../codec.ts';
import type { StorageHooks } from '../storage-hooks.ts';
import { RevisionFetcher } from './revision-fetcher.ts';
import {
  decodeKey,
  encodeKey,
  type KeyedResource,
  type KeyLayout,
  type StoredKind,
} from '../keys.ts';
import type { CacheLimits, CacheSource } from './cache-source.ts';
import { WatchCache } from './watch-cache.ts';
import type { Stop } from './watch-cache-types.ts';
import { tooLargeVersion } from './version-errors.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import {
  prefixEnd,
  StoreError,
  type KeyValueStore,
  type Tracer,
  type WatchEvent,
} from '../../../store/index.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

export { WatchCache } from './watch-cache.ts';

/** The part of a resource descriptor that the caches need. */
export interface CachedResource extends KeyedResource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly kind: string;
  readonly storage: StoredKind & StorageHooks;
  readonly selectableFields: Readonly<Record<string, (object: JsonObject) => string>>;
  readonly fieldReaders?: WatchCache['kind']['fieldReaders'];
}

/** Called for every changed key under the root, for example with `pods` and `default/web-1`. */
export type KeyObserver = (storagePath: string, objectPath: string) => void;

const defaultLimits: CacheLimits = { maxHistoryCount: 20_000, maxHistoryBytes: 16 << 20 };
/** How long a read waits for a revision that has not come yet, as kube-apiserver does. */
const maxWaitMs = 3_000;
/** Events leave the history after one to two of these intervals, like the store's own history. */
const historyTrimIntervalMs = 5 * 60_000;
const storeWatchRetryMs = 500;
/** The maximum number of events dispatched in one event-loop iteration. */
const maxEventsPerIteration = 200;

interface Waiter {
  readonly revision: number;
  readonly resolve: () => void;
}

interface WatchCacheOptions {
  readonly trace?: Tracer | undefined;
  readonly memory?: Memory;
  readonly limits?: CacheLimits;
}

export class WatchCacheManager implements CacheSource {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly memory: Memory;
  readonly layout: KeyLayout;
  readonly revisionFetcher: RevisionFetcher;
  readonly trace: Tracer;
  onFailure: CacheSource['onFailure'] = () => undefined;
  readonly #limits: CacheLimits;
  readonly #rootPrefix: string;
  /** Storage path -> the caches of the versions served from it (nearly always one). */
  readonly #byPath = new Map<string, WatchCache[]>();
  readonly #byResource = new Map<string, { resource: CachedResource; cache: WatchCache }>();
  /** The same caches by descriptor, which is the fastest lookup. */
  readonly #byDescriptor = new Map<CachedResource, WatchCache>();
  readonly #retired = new WeakSet<CachedResource>();
  readonly #observers = new Set<KeyObserver>();
  #onRevision: (revision: number) => void = () => undefined;
  /** In order of revision. */
  #waiters: Waiter[] = [];
  /** Every event up to this revision has been dispatched. */
  #revision = 0;
  /** Aborted and replaced when the store turns out to have been restored to an earlier state. */
  #epoch = new AbortController();
  #watchSuspension: string | undefined;
  #ended: Promise<void> | undefined;
  #lastTrim = { atMs: -Infinity, revision: 0 };

  constructor(
    store: KeyValueStore,
    layout: KeyLayout,
    clock: Clock,
    { trace = {}, memory = new Memory(), limits = defaultLimits }: WatchCacheOptions = {},
  ) {
    this.trace = trace;
    this.store = store;
    this.layout = layout;
    this.clock = clock;
    this.memory = memory;
    this.#limits = limits;
    this.#rootPrefix = `${layout.root}/`;
    this.revisionFetcher = new RevisionFetcher(store, layout.root);
  }

  get revision(): number {
    return this.#revision;
  }

  get watchSuspension(): string | undefined {
    return this.#watchSuspension;
  }

  /** Ends the clients' watches, and refuses new ones until `resumeWatches`. Informers continue. */
  suspendWatches(reason: string): void {
    this.#watchSuspension = reason;
    for (const { cache } of this.#byResource.values()) cache.endWatches();
  }

  resumeWatches(): void {
    this.#watchSuspension = undefined;
  }

  /**
   * Returns the resource's cache. A changed CRD gets a new cache, and the old one's watches end.
   */
  for(resource: CachedResource): WatchCache {
    const known = this.#byDescriptor.get(resource);
    if (known !== undefined) return known;
    const id = idOf(resource);
    const cache = new WatchCache(this, cachedKind(resource, this.layout), this.#limits);
    // A request that started with a replaced descriptor gets a temporary, unregistered cache.
    if (this.#retired.has(resource)) return cache;
    const old = this.#unregister(id);
    this.#byResource.set(id, { resource, cache });
    this.#byDescriptor.set(resource, cache);
    const path = this.layout.path(resource);
    this.#byPath.set(path, [...(this.#byPath.get(path) ?? []), cache]);
    // Reset last, because the old cache's listeners immediately request the new one.
    old?.reset();
    return cache;
  }

  /** Removes a resource whose CRD was replaced or deleted, and ends its watches. */
  remove(resource: CachedResource): void {
    this.#retired.add(resource);
    const id = idOf(resource);
    if (this.#byResource.get(id)?.resource === resource) this.#unregister(id)?.retire();
  }

  /** Evicts the events up to `revision`, so that a watch from an older one reads the store. */
  dropHistory(revision: number): void {
    for (const { cache } of this.#byResource.values()) cache.dropHistory(revision);
  }

  /** Makes the informers try their unreadable objects again, after the encryption keys changed. */
  reloadUnreadable(): void {
    for (const { cache } of [...this.#byResource.values()]) if (cache.hasUnreadable) cache.reset();
  }

  /** Counts the cached objects for which this server has no key. */
  countUndecryptable(): number {
    // The caches of one path hold the same objects in different versions.
    const counts = [...this.#byPath.values()].map((caches) =>
      Math.max(...caches.map((cache) => cache.undecryptablePaths.size)),
    );
    return counts.reduce((sum, count) => sum + count, 0);
  }

  /** Resolves when the caches can be read; they then follow the store until `signal` aborts. */
  async start(signal: AbortSignal): Promise<void> {
    this.#advanceTo(await this.revisionFetcher.revision());
    this.#ended = this.#run(signal);
  }

  /** Sets the single callback that is called for each new revision. */
  follow(onRevision: (revision: number) => void): void {
    this.#onRevision = onRevision;
  }

  observe(observer: KeyObserver): Stop {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  }

  async storeRevision(): Promise<number> {
    const knownRevision = this.#revision;
    const epoch = this.#epoch;
    const revision = await this.revisionFetcher.revision();
    // A linearizable read covers every event seen before it, unless etcd was restored in between.
    if (revision < knownRevision && epoch === this.#epoch) {
      this.#epoch = new AbortController();
      epoch.abort();
      this.#advanceTo(revision);
      this.#resetAll();
    }
    return revision;
  }

  async reached(revision: number): Promise<void> {
    if (revision <= this.#revision) return;
    const isReached = await new Promise<boolean>((resolve) => {
      const waiter: Waiter = {
        revision,
        resolve: () => {
          cancel();
          resolve(true);
        },
      };
      const cancel = this.clock.after(maxWaitMs, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        resolve(false);
      });
      this.#addWaiter(waiter);
    });
    if (!isReached) throw tooLargeVersion(revision, this.#revision);
  }

  /**
   * Resolves when all listeners have seen this revision or the store watch has stopped. It has no
   * timeout.
   */
  async dispatched(revision: number): Promise<void> {
    if (revision <= this.#revision) return;
    const isDispatched = new Promise<void>((resolve) => {
      this.#addWaiter({ revision, resolve });
    });
    await Promise.race([isDispatched, this.#ended]);
  }

  #addWaiter(waiter: Waiter): void {
    let at = this.#waiters.length;
    while (at > 0 && (this.#waiters[at - 1]?.revision ?? 0) > waiter.revision) at -= 1;
    this.#waiters.splice(at, 0, waiter);
  }

  #unregister(id: string): WatchCache | undefined {
    const known = this.#byResource.get(id);
    if (known === undefined) return undefined;
    this.#byResource.delete(id);
    this.#byDescriptor.delete(known.resource);
    const path = this.layout.path(known.resource);
    const rest = (this.#byPath.get(path) ?? []).filter((cache) => cache !== known.cache);
    if (rest.length === 0) this.#byPath.delete(path);
    else this.#byPath.set(path, rest);
    return known.cache;
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (;;) {
      let isCompacted = false;
      const epoch = this.#epoch;
      try {
        await this.#watchStore(signal, epoch.signal);
      } catch (error) {
        // The revision was compacted or the store has no leader. Restart from the current revision.
        isCompacted = error instanceof StoreError && error.code === 'compacted';
        if (!isCompacted && !epoch.signal.aborted) this.onFailure('watch the store', error);
      }
      // storeRevision() has already dropped the caches and set the revision to continue from.
      if (epoch.signal.aborted && !signal.aborted) continue;
      if (!isCompacted) {
        this.#resetAll();
        if (signal.aborted) return;
        await sleep(this.clock, storeWatchRetryMs, signal);
      }
      try {
        this.#advanceTo(await this.revisionFetcher.revision());
      } catch {
        // The store is still unavailable. The next iteration retries.
      }
      // Caches that were loaded during the outage have missed later events.
      this.#resetAll();
    }
  }

  #resetAll(): void {
    for (const { cache } of [...this.#byResource.values()]) cache.reset();
  }

  async #watchStore(signal: AbortSignal, epoch: AbortSignal): Promise<void> {
    const key = encodeKey(this.#rootPrefix);
    const query = { key, end: prefixEnd(key), startRevision: this.#revision + 1, progress: true };
    for await (const { events, revision } of this.store.watch(
      query,
      AbortSignal.any([signal, epoch]),
    )) {
      for (const [at, event] of events.entries()) {
        // A cluster reset can produce thousands of events in one batch.
        if (at > 0 && at % maxEventsPerIteration === 0) {
          // A list that is served during the pause must not claim an older state than it has.
          this.#advanceTo(Math.max(this.#revision, event.kv.modRevision - 1));
          await scheduler.admit(1);
        }
        if (epoch.aborted) return;
        this.#dispatch(event);
      }
      if (epoch.aborted) return;
      this.#advanceTo(Math.max(this.#revision, revision));
      this.#trimHistoryIfDue();
    }
  }

  /** Without this, each kind that is ever written would fill its history over days. */
  #trimHistoryIfDue(): void {
    const atMs = this.clock.monotonic();
    // The history retains deleted objects, whose memory a full heap needs at once.
    if (!this.memory.isAtLeast('full') && atMs - this.#lastTrim.atMs < historyTrimIntervalMs)
      return;
    for (const { cache } of this.#byResource.values()) cache.trimHistory(this.#lastTrim.revision);
    this.#lastTrim = { atMs, revision: this.#revision };
  }

  #dispatch(event: WatchEvent): void {
    const key = decodeKey(event.kv.key);
    const relativeKey = key.slice(this.#rootPrefix.length);
    const slash = relativeKey.indexOf('/');
    const second = relativeKey.indexOf('/', slash + 1);
    // A path has one segment (`pods`) or two (`services/specs`, `example.com/widgets`).
    const depth = second > 0 && this.#byPath.has(relativeKey.slice(0, second)) ? second : slash;
    const storagePath = relativeKey.slice(0, depth);
    // A slice of `key` would be several times slower to compare in the cache's B-tree.
    const pathStart = Buffer.byteLength(key.slice(0, this.#rootPrefix.length + depth + 1));
    const path = decodeKey(event.kv.key, pathStart);
    for (const cache of this.#byPath.get(storagePath) ?? []) applyTo(cache, event, path);
    for (const observer of this.#observers) observer(storagePath, path);
  }

  #advanceTo(revision: number): void {
    if (revision !== this.#revision) this.#onRevision(revision);
    this.#revision = revision;
    let due = 0;
    while (due < this.#waiters.length && (this.#waiters[due]?.revision ?? 0) <= this.#revision)
      due += 1;
    if (due > 0) for (const { resolve } of this.#waiters.splice(0, due)) resolve();
  }
}

/** An undecodable value resets only the cache of its kind. */
function applyTo(cache: WatchCache, event: WatchEvent, path: string): void {
  try {
    cache.apply(event, path);
  } catch (error) {
    cache.reportFailure(error);
    cache.reset();
  }
}

const idOf = ({ group, version, plural }: CachedResource): string =>
  `${group}/${version}/${plural}`;

export function codecFor(resource: CachedResource): Codec {
  const { storage } = resource;
  return new Codec({
    ...storage,
    kind: resource.kind,
    apiVersion: apiVersionOf(resource.group, resource.version),
    storedKind: storage.kind,
    storedApiVersion: storage.apiVersion,
  });
}

function cachedKind(resource: CachedResource, layout: KeyLayout): WatchCache['kind'] {
  return {
    prefix: layout.prefix(resource),
    codec: codecFor(resource),
    isNamespaced: resource.scope === 'Namespaced',
    selectableFields: resource.selectableFields,
    fieldReaders: resource.fieldReaders,
  };
}
