// WatchCache: every object of one served kind, in key order, following the store. Loaded on first use; then a
// read waits until the cache has reached the revision it needs and answers from memory. Single-threaded: a
// snapshot and the attachment of a watcher are one step, so nothing can fall between them. Watches: watcher-set.ts.
// Over a store that stands still only who follows the kind has it loaded: all others read the store itself.
import { serviceUnavailable, type ApiError } from '../../apimachinery/api-error.js';
import type { CachedKind, CacheLimits, CacheSource } from './cache-source.js';
import { StoredEntry, type EntryReader } from './entry.js';
import { EntryTable } from './entry-table.js';
import { Change } from './event-history.js';
import { guarded } from '../store-errors.js';
import { decodeKey, encodeKey } from '../store-keys.js';
import { loadKind } from './initial-list.js';
import { KindWatches } from './watcher-set.js';
import type { ReadVersion, WatchStart } from './read-version.js';
import type { Slices } from '../../../runtime/scheduler/work-budget.js';
import { tooLargeVersion } from './version-errors.js';
import type { Stop, WatchSink } from './watch-cache-types.js';
import type { WatchFilter, WatchOptions } from './watcher.js';
import type { Clock, KeyValueStore, Tracer, WatchEvent } from '../../../store/index.js';

/** Objects by path, as they were at one moment. */
export interface KnownEntries {
  get(path: string): StoredEntry | undefined;
  values(): Iterable<StoredEntry>;
}

export interface Listener {
  changed(change: Change): void;
  /** The cache lost its place and forgot its listeners: follow again. `known`: what they had been told. */
  lost(known: KnownEntries): void;
}

const loadTriesMax = 5;

/** A reset replaces keys in one step: the object may be the old one with other contents, or another of its name. */
const isAnother = ({ kv }: WatchEvent, before: StoredEntry, after: StoredEntry): boolean =>
  kv.version === 1 && before.parse().metadata.uid !== after.parse().metadata.uid;

export class WatchCache {
  readonly kind: CachedKind;
  private readonly source: CacheSource;
  private readonly reader: EntryReader;
  private readonly watches: KindWatches;
  private readonly listeners = new Set<Listener>();
  private entries = new EntryTable();
  /** The revision the entries were loaded at; 0: not loaded. */
  private loadedAt = 0;
  private loading: Promise<void> | undefined;
  private missed: { event: WatchEvent; path: string }[] | undefined;

  constructor(source: CacheSource, kind: CachedKind, limits: CacheLimits) {
    this.source = source;
    this.kind = kind;
    this.reader = {
      codec: kind.codec,
      prefixLength: kind.prefix.length,
      isNamespaced: kind.isNamespaced,
      selectableFields: kind.selectableFields,
    };
    this.watches = new KindWatches(this, this.reader, limits);
  }

  get clock(): Clock {
    return this.source.clock;
  }

  get revision(): number {
    return Math.max(this.source.revision, this.loadedAt);
  }

  get trace(): Tracer {
    return this.source.trace;
  }

  get slices(): Slices {
    return this.source.slices;
  }

  /** Watches may begin. */
  get isLoaded(): boolean {
    return this.loadedAt > 0 || this.store.standsStill === true;
  }

  get store(): KeyValueStore {
    return this.source.store;
  }

  get watcherCount(): number {
    return this.watches.size;
  }

  /** Waits until what `at` and its siblings answer is as fresh as asked. Undefined: it is already. */
  ready(version: ReadVersion): Promise<void> | undefined {
    return this.isReady(version) ? undefined : this.becomeReady(version);
  }

  private isReady(version: ReadVersion): boolean {
    if (this.store.standsStill === true) return true;
    if (this.loadedAt === 0) return false;
    if (version.type === 'any') return true;
    const revision = version.type === 'fresh' ? this.store.currentRevision : version.revision;
    return revision !== undefined && revision <= this.revision;
  }

  private async becomeReady(version: ReadVersion): Promise<void> {
    if (version.type === 'fresh') {
      const revision = await this.source.storeRevision();
      if (revision > this.revision) await this.source.reached(revision);
    } else if (version.type === 'at-least' && version.revision > this.revision) {
      await this.source.reached(version.revision);
    }
    // A load is void when the feed broke under it.
    for (let tries = 0; this.loadedAt === 0; tries++) {
      if (tries >= loadTriesMax) throw serviceUnavailable('the watch cache is being rebuilt');
      await this.load();
    }
  }

  /** Now, without waiting; undefined also when the kind is not loaded. `path`: `namespace/name` or `name`. */
  at(path: string): StoredEntry | undefined {
    return this.entries.get(path);
  }

  /** Now, without waiting, in key order. */
  all(namespace?: string): StoredEntry[] {
    return namespace === undefined || !this.kind.isNamespaced
      ? this.entries.values()
      : this.entries.inNamespace(namespace);
  }

  /** Now, without waiting; no further than `max`. */
  count(namespace: string | undefined, max: number): number {
    return this.entries.count(this.kind.isNamespaced ? namespace : undefined, max);
  }

  async get(path: string, version: ReadVersion): Promise<StoredEntry | undefined> {
    if (this.store.standsStill === true) return this.read(path);
    await this.ready(version);
    return this.entries.get(path);
  }

  private async read(path: string): Promise<StoredEntry | undefined> {
    const key = this.kind.prefix + path;
    const { kvs } = await guarded(this.store.range({ key: encodeKey(key) }));
    const [kv] = kvs;
    return kv && this.entry(key, kv.modRevision, kv.value);
  }

  /** For the informer: every change from now on, in order, starting with the state as it is. */
  async follow(listener: Listener): Promise<{ entries: StoredEntry[]; stop: Stop }> {
    if (this.loadedAt === 0) await this.becomeReady({ type: 'any' });
    this.listeners.add(listener);
    return { entries: this.all(), stop: () => this.listeners.delete(listener) };
  }

  /** The result opens the watch; whatever must be refused with a status has been by then. */
  async prepareWatch(start: WatchStart, options: WatchOptions): Promise<(sink: WatchSink) => Stop> {
    await this.ready(start.type === 'state' ? start.version : { type: 'any' });
    return (sink) => {
      const watcher = this.watches.open(start, options, sink);
      return () => {
        watcher.stop();
      };
    };
  }

  /** An object of this kind as read from the store. */
  entry(key: string, revision: number, value: Uint8Array): StoredEntry {
    return new StoredEntry(this.reader, key, revision, value);
  }

  tooLarge(asked: number): ApiError {
    return tooLargeVersion(asked, this.revision);
  }

  /** A store event at or below the revision the kind was loaded at is already in. */
  apply(event: WatchEvent, path: string): void {
    if (this.missed !== undefined) {
      this.missed.push({ event, path });
      return;
    }
    const { kv, type } = event;
    if (this.loadedAt === 0 || kv.modRevision <= this.loadedAt) return;
    const before = this.entries.get(path);
    let after: StoredEntry | undefined;
    if (type === 'put') {
      after = new StoredEntry(this.reader, this.kind.prefix + path, kv.modRevision, kv.value, true);
      this.entries.set(path, after);
    } else {
      if (before === undefined) return;
      this.entries.delete(path);
    }
    if (after !== undefined && before !== undefined && isAnother(event, before, after)) {
      this.tell(event, path, before, undefined);
      this.tell(event, path, undefined, after);
    } else this.tell(event, path, before, after);
  }

  private tell(
    { kv }: WatchEvent,
    path: string,
    before: StoredEntry | undefined,
    after: StoredEntry | undefined,
  ): void {
    const change = new Change(this.kind.codec, { revision: kv.modRevision, path }, before, after);
    this.watches.offer(change);
    for (const listener of this.listeners) listener.changed(change);
  }

  /** Forgets everything: the feed broke. Watchers are ended, their clients list again. */
  reset(): void {
    this.watches.endAll();
    const known = this.entries;
    this.entries = new EntryTable();
    this.loadedAt = 0;
    this.loading = undefined;
    this.missed = undefined;
    const listeners = [...this.listeners];
    this.listeners.clear();
    for (const listener of listeners) listener.lost(known);
  }

  /** Now, without waiting: those that `selects` is to be asked of. */
  inScope({ namespace, name }: WatchFilter): StoredEntry[] {
    if (name === undefined) return this.all(namespace);
    if (this.kind.isNamespaced && namespace === undefined)
      return this.all().filter((entry) => entry.name === name);
    const entry = this.at(this.kind.isNamespaced ? `${namespace ?? ''}/${name}` : name);
    return entry === undefined ? [] : [entry];
  }

  private load(): Promise<void> {
    this.loading ??= this.loadAll().finally(() => {
      this.loading = undefined;
    });
    return this.loading;
  }

  private async loadAll(): Promise<void> {
    const missed: { event: WatchEvent; path: string }[] = [];
    this.missed = missed;
    const entries = new EntryTable();
    let revision: number;
    try {
      revision = await loadKind(this.source.store, this.kind.prefix, (kvs) => {
        entries.load(kvs.map((kv) => this.entry(decodeKey(kv.key), kv.modRevision, kv.value)));
      });
    } catch (error) {
      if (this.missed === missed) this.missed = undefined;
      throw error;
    }
    if (this.missed !== missed) return; // reset meanwhile
    this.missed = undefined;
    this.entries = entries;
    this.loadedAt = revision;
    this.watches.restart(revision);
    for (const { event, path } of missed) this.apply(event, path);
  }
}
