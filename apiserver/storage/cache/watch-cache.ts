// The watch cache of one served kind. It loads on first use; a read then waits for the revision it
// needs and is served from memory. Taking a snapshot and attaching a watcher is one synchronous
// step, so no event is missed. On a historical store, only informers load the cache, and other
// reads go to the store.
import { serviceUnavailable, type ApiError } from '../../apimachinery/api-error.ts';
import type { CachedKind, CacheLimits, CacheSource } from './cache-source.ts';
import { StoredEntry, type EntryReader } from './entry.ts';
import { EntryTable } from './entry-table.ts';
import { Change } from './event-history.ts';
import { isEncrypted, isUndecryptable, UnreadableValue } from '../decryption-state.ts';
import { mapStoreErrors, WatchesSuspendedError } from '../store-errors.ts';
import { decodeKey, encodeKey } from '../keys.ts';
import { loadKind } from './initial-list.ts';
import { WatcherSet } from './watcher-set.ts';
import type { ReadVersion, WatchStart } from './read-version.ts';
import { tooLargeVersion } from './version-errors.ts';
import type { PreparedWatch, Stop } from './watch-cache-types.ts';
import type { WatchFilter, CacheWatcherOptions } from './cache-watcher.ts';
import { CacheSnapshot } from './cache-snapshot.ts';
import { EntryIndexes, nodeNameField } from './entry-indexes.ts';
import { ExpiringMap } from './expiring-map.ts';
import type { FinishedWrite } from './fan-out.ts';
import { unpooled } from '../../../runtime/memory/unpooled.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore, Tracer, WatchEvent } from '../../../store/index.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/**
 * While a page is converted to its served form, it is in memory twice. A page above this size is
 * not converted at its load, because both copies might not fit into a container that is nearly full.
 */
const maxConvertedPageBytes = 16 * 2 ** 20;

/** A snapshot of objects by path. */
export interface KnownEntries {
  get(path: string): StoredEntry | undefined;
  values(): Iterable<StoredEntry>;
}

export interface CacheListener {
  changed(change: Change): void;
  /**
   * Called after the cache was reset and dropped its listeners, which must subscribe again. `known`
   * is the state that they had been notified of.
   */
  lost(known: KnownEntries): void;
}

const maxLoadAttempts = 5;
const maxSnapshots = 64;
/** A snapshot is dropped this long after it last served a page that has a continue token. */
const snapshotTtlMs = 30_000;

/** Detects a different object of the same name. A cluster reset recreates keys in one revision. */
const isRecreated = ({ kv }: WatchEvent, before: StoredEntry, after: StoredEntry): boolean =>
  kv.version === 1 && before.parse().metadata.uid !== after.parse().metadata.uid;

export class WatchCache {
  readonly kind: CachedKind;
  readonly #source: CacheSource;
  readonly #reader: EntryReader;
  readonly #watchers: WatcherSet;
  readonly #listeners = new Set<CacheListener>();
  readonly #indexes: EntryIndexes;
  /** The snapshots of unfinished lists, by revision. */
  readonly #snapshots: ExpiringMap<number, CacheSnapshot>;
  #entries = new EntryTable();
  /** The revision of the last change to the entries, or of their load. */
  #changedAt = 0;
  #resetCount = 0;
  /** The revision the entries were loaded at; 0: not loaded. */
  #loadedAt = 0;
  /** True if an informer has met an unreadable object since the cache was loaded. */
  #hasUnreadable = false;
  #undecryptablePaths = new Set<string>();
  #loading: Promise<void> | undefined;
  /** Set while the cache loads. The events are applied afterwards. */
  #eventsDuringLoad: { event: WatchEvent; path: string }[] | undefined;

  constructor(source: CacheSource, kind: CachedKind, limits: CacheLimits) {
    this.#source = source;
    this.kind = kind;
    this.#reader = {
      codec: kind.codec,
      memory: source.memory,
      prefixLength: kind.prefix.length,
      isNamespaced: kind.isNamespaced,
      selectableFields: kind.selectableFields,
      fieldReaders: kind.fieldReaders,
    };
    this.#watchers = new WatcherSet(this, this.#reader, limits);
    this.#indexes = new EntryIndexes(source.clock, source.memory);
    this.#snapshots = new ExpiringMap(source.clock, source.memory, snapshotTtlMs);
  }

  get clock(): Clock {
    return this.#source.clock;
  }

  get memory(): Memory {
    return this.#source.memory;
  }

  get revision(): number {
    return Math.max(this.#source.revision, this.#loadedAt);
  }

  /** True if the cache has applied some events of a large transaction that follows `revision`. */
  get isInTransaction(): boolean {
    return this.#changedAt > this.revision;
  }

  get trace(): Tracer {
    return this.#source.trace;
  }

  get canStartWatches(): boolean {
    return this.isLoaded && this.#source.watchSuspension === undefined;
  }

  /** A historical store needs no load. */
  get isLoaded(): boolean {
    return this.#loadedAt > 0 || this.store.isHistorical === true;
  }

  get store(): KeyValueStore {
    return this.#source.store;
  }

  get watcherCount(): number {
    return this.#watchers.size;
  }

  /**
   * Waits until the synchronous accessors satisfy `version`. Returns undefined if they already do.
   */
  ready(version: ReadVersion): Promise<void> | undefined {
    return this.#isReady(version) ? undefined : this.#becomeReady(version);
  }

  /** Like `ready`, and also builds the indexes for the filter. */
  async readyToSelect(version: ReadVersion, filter: WatchFilter): Promise<void> {
    await this.ready(version);
    const building = this.#indexes.prepare(this.#entries, filter);
    if (building === undefined) return;
    await building;
    // The cache may have been reset during the build.
    await this.ready(version);
  }

  #isReady(version: ReadVersion): boolean {
    if (this.store.isHistorical === true) return true;
    if (this.#loadedAt === 0) return false;
    if (version.type === 'any') return true;
    const revision = version.type === 'fresh' ? this.store.currentRevision : version.revision;
    return revision !== undefined && revision <= this.revision;
  }

  async #becomeReady(version: ReadVersion): Promise<void> {
    if (version.type === 'fresh') {
      const revision = await this.#source.storeRevision();
      if (revision > this.revision) await this.#source.reached(revision);
    } else if (version.type === 'at-least' && version.revision > this.revision) {
      await this.#source.reached(version.revision);
    }
    // A load is discarded if the cache was reset while it ran.
    for (let tries = 0; this.#loadedAt === 0; tries++) {
      if (tries >= maxLoadAttempts) throw serviceUnavailable('the watch cache is being rebuilt');
      await this.#load();
    }
  }

  /**
   * Looks up `namespace/name` or `name` without waiting. Also undefined if the cache is not loaded.
   */
  at(path: string): StoredEntry | undefined {
    return this.#entries.get(path);
  }

  /** Returns the current entries in key order, without waiting. */
  all(namespace?: string): StoredEntry[] {
    return namespace === undefined || !this.kind.isNamespaced
      ? this.#entries.values()
      : this.#entries.inNamespace(namespace);
  }

  /** Counts the current entries, up to `max`, without waiting. */
  count(namespace: string | undefined, max: number): number {
    return this.#entries.count(this.kind.isNamespaced ? namespace : undefined, max);
  }

  async get(path: string, version: ReadVersion): Promise<StoredEntry | undefined> {
    if (this.store.isHistorical === true) return this.#read(path);
    await this.ready(version);
    return this.#entries.get(path);
  }

  async #read(path: string): Promise<StoredEntry | undefined> {
    const key = this.kind.prefix + path;
    const { kvs } = await mapStoreErrors(this.store.range({ key: encodeKey(key) }));
    const [kv] = kvs;
    return kv && this.entry(key, kv.modRevision, kv.value);
  }

  /** Returns the current state and subscribes the listener to all later changes, in order. */
  async follow(listener: CacheListener): Promise<{ entries: StoredEntry[]; stop: Stop }> {
    if (this.#loadedAt === 0) await this.#becomeReady({ type: 'any' });
    this.#listeners.add(listener);
    return { entries: this.all(), stop: () => this.#listeners.delete(listener) };
  }

  /**
   * Waits until the cache can serve a watch that begins at `from`. Errors that need an HTTP status
   * are thrown here. No event is sent until the caller passes a sink to the result's `start`.
   */
  async prepareWatch(from: WatchStart, options: CacheWatcherOptions): Promise<PreparedWatch> {
    const { watchSuspension } = this.#source;
    if (watchSuspension !== undefined) throw new WatchesSuspendedError(watchSuspension);
    if (from.type === 'state') await this.readyToSelect(from.version, options);
    else await this.ready({ type: 'any' });
    return { start: (sink) => this.#watchers.openWatcher(from, options, sink) };
  }

  /** See `FanOut.beforeResponse`. */
  beforeResponse(write: FinishedWrite): Promise<void> | undefined {
    return this.#watchers.fanOut.beforeResponse(write);
  }

  /** Creates an entry for a value that was read from the store. */
  entry(key: string, revision: number, value: Uint8Array): StoredEntry {
    return new StoredEntry(this.#reader, key, revision, value);
  }

  /** Reports an error of the cache or of one of its informers. */
  reportFailure(error: unknown): void {
    if (error instanceof UnreadableValue) {
      // A missing key affects every object and every informer, and one report is enough.
      if (this.#hasUnreadable) return;
      this.#hasUnreadable = true;
    }
    this.#source.onFailure(`watch ${this.kind.prefix}`, error);
  }

  get hasUnreadable(): boolean {
    return this.#hasUnreadable || this.#undecryptablePaths.size > 0;
  }

  /** The objects for which this server has no key. */
  get undecryptablePaths(): ReadonlySet<string> {
    return this.#undecryptablePaths;
  }

  tooLarge(requested: number): ApiError {
    return tooLargeVersion(requested, this.revision);
  }

  /** Applies a store event. Events up to the revision of the initial load are skipped. */
  apply(event: WatchEvent, path: string): void {
    if (this.#eventsDuringLoad !== undefined) {
      this.#eventsDuringLoad.push({ event, path });
      return;
    }
    const { kv, type } = event;
    if (this.#loadedAt === 0 || kv.modRevision <= this.#loadedAt) return;
    const before = this.#entries.get(path);
    if (isEncrypted(kv.value)) this.#undecryptablePaths.add(path);
    else this.#undecryptablePaths.delete(path);
    let after: StoredEntry | undefined;
    if (type === 'put') {
      const key = this.kind.prefix + path;
      const isRecent = true;
      // A copy would lose the note through which decryption is retried after a reload of the keys.
      const value = isUndecryptable(kv.value) ? kv.value : unpooled(kv.value);
      after = new StoredEntry(this.#reader, key, kv.modRevision, value, isRecent);
      const { codec } = this.kind;
      // ObjectWrite has registered the object if this server is writing it.
      const written = codec.committing.get(kv.value);
      after.decoded = written && codec.toServedObject(written, kv.modRevision);
      after.convertIfMemoryIsTight();
      this.#entries.set(path, after);
    } else {
      if (before === undefined) return;
      this.#entries.delete(path);
    }
    this.#changedAt = kv.modRevision;
    this.#indexes.update(before, after);
    this.#prepareNodeIndex();
    if (after !== undefined && before !== undefined && isRecreated(event, before, after)) {
      this.#notify(event, path, before, undefined);
      this.#notify(event, path, undefined, after);
    } else this.#notify(event, path, before, after);
    if (after !== undefined) after.decoded = undefined;
  }

  #prepareNodeIndex(): void {
    if (nodeNameField in this.kind.selectableFields)
      this.#indexes.prepareForKubelets(this.#entries);
  }

  #notify(
    { kv }: WatchEvent,
    path: string,
    before: StoredEntry | undefined,
    after: StoredEntry | undefined,
  ): void {
    const change = new Change(this.kind.codec, { revision: kv.modRevision, path }, before, after);
    this.#watchers.offer(change);
    for (const listener of this.#listeners) listener.changed(change);
  }

  /** Evicts the events up to `revision`, apart from the newest few. */
  trimHistory(revision: number): void {
    this.#watchers.history.trimThrough(revision);
  }

  /** Makes a client that read the objects before `revision` list them again. */
  expireWatchesBefore(revision: number): void {
    this.#watchers.oldestResumable = revision;
  }

  dropHistory(revision: number): void {
    this.#watchers.history.dropThrough(revision);
    this.#watchers.replay.clear();
  }

  /** Ends the clients' watches. The history stays, so that they can resume. */
  endWatches(): void {
    this.#watchers.endAll();
  }

  /** Like `reset`, but watches get their remaining events, because a deleted CRD's cannot resume. */
  retire(): void {
    this.#watchers.drainAll();
    this.reset();
  }

  /** Clears the cache after the store watch failed. Watches end, so their clients relist. */
  reset(): void {
    this.#watchers.endAll();
    const known = this.#entries;
    this.#entries = new EntryTable();
    this.#resetCount += 1;
    this.#indexes.clear();
    this.#snapshots.clear();
    this.#loadedAt = 0;
    this.#hasUnreadable = false;
    this.#undecryptablePaths.clear();
    this.#loading = undefined;
    this.#eventsDuringLoad = undefined;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener.lost(known);
  }

  /** `revision` must not be before the last change, unless it is the cache's own. */
  takeSnapshot(revision = this.revision): CacheSnapshot {
    const at = { revision, resetCount: this.#resetCount };
    return new CacheSnapshot(at, this.#entries.cloneTree(), this.#indexes.cloneTrees());
  }

  /** Returns the objects as they were at a revision, or undefined if only the store has them. */
  snapshotAt(revision: number): CacheSnapshot | undefined {
    if (this.#loadedAt === 0 || this.store.isHistorical === true) return undefined;
    const isCurrent = this.#changedAt <= revision && revision <= this.revision;
    return this.#snapshots.get(revision) ?? (isCurrent ? this.takeSnapshot(revision) : undefined);
  }

  /** Keeps a snapshot for the next page of a list, if the limits allow it. */
  retainSnapshot(snapshot: CacheSnapshot): void {
    // After a reset, the store may have been restored, and may use the revision for another state.
    if (snapshot.resetCount !== this.#resetCount || this.memory.isAtLeast('short')) return;
    this.#snapshots.set(snapshot.revision, snapshot);
    if (this.#snapshots.size > maxSnapshots) this.#snapshots.deleteOldest();
  }

  /** Returns the current entries that the filter may select, in key order and without waiting. */
  candidates(filter: WatchFilter): StoredEntry[] {
    const { namespace, name } = filter;
    if (name === undefined) return this.takeSnapshot().candidates(filter).take();
    if (this.kind.isNamespaced && namespace === undefined)
      return this.all().filter((entry) => entry.name === name);
    const entry = this.at(this.kind.isNamespaced ? `${namespace ?? ''}/${name}` : name);
    return entry === undefined ? [] : [entry];
  }

  #load(): Promise<void> {
    if (this.#loading) return this.#loading;
    const loading = this.#loadAll().finally(() => {
      // After a reset, the field can belong to a newer load.
      if (this.#loading === loading) this.#loading = undefined;
    });
    this.#loading = loading;
    return loading;
  }

  async #loadAll(): Promise<void> {
    const queued: { event: WatchEvent; path: string }[] = [];
    this.#eventsDuringLoad = queued;
    const entries = new EntryTable();
    const undecryptablePaths = new Set<string>();
    let revision: number;
    try {
      revision = await loadKind(this.#source.store, this.kind.prefix, (kvs) => {
        const page = kvs.map((kv) => this.entry(decodeKey(kv.key), kv.modRevision, kv.value));
        const pageBytes = kvs.reduce((sum, { value }) => sum + value.length, 0);
        if (pageBytes <= maxConvertedPageBytes) for (const entry of page) entry.convertIfCheap();
        entries.load(page);
        for (const { key, value } of kvs)
          if (isEncrypted(value))
            undecryptablePaths.add(decodeKey(key).slice(this.kind.prefix.length));
      });
    } catch (error) {
      if (this.#eventsDuringLoad === queued) this.#eventsDuringLoad = undefined;
      throw error;
    }
    if (this.#eventsDuringLoad !== queued) return; // The cache was reset during the load.
    this.#eventsDuringLoad = undefined;
    this.#entries = entries;
    this.#undecryptablePaths = undecryptablePaths;
    this.#loadedAt = revision;
    this.#changedAt = revision;
    this.#watchers.restart(revision);
    this.#prepareNodeIndex();
    for (const { event, path } of queued) this.apply(event, path);
  }
}
