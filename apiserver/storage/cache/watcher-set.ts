// The open watches of one kind, and the event history from which they start or catch up.
import { SharedReplay } from '../shared-replay.ts';
import type { Codec } from '../codec.ts';
import { BookmarkSchedule } from './bookmark-schedule.ts';
import type { CachedKind, CacheLimits } from './cache-source.ts';
import type { EntryReader, StoredEntry } from './entry.ts';
import { Change, createWatchEvent, EventHistory } from './event-history.ts';
import { FanOut, maxDirectRecipients } from './fan-out.ts';
import type { WatchStart } from './read-version.ts';
import type { Stop, WatchFrameEvent, WatchSink } from './watch-cache-types.ts';
import {
  CacheWatcher,
  type CacheWatcherSource,
  type WatchFilter,
  type CacheWatcherOptions,
} from './cache-watcher.ts';
import { WatcherIndex } from './watcher-index.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore, Tracer, WatchEvent } from '../../../store/index.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** The maximum number of watcher IDs in a trace event. */
const maxTracedWatchers = 20;

/** The cache whose kind is watched. */
export interface WatchedCache {
  readonly clock: Clock;
  readonly memory: Memory;
  readonly store: KeyValueStore;
  readonly trace: Tracer;
  readonly kind: CachedKind;
  /** Everything up to this revision has been offered. */
  readonly revision: number;
  readonly canStartWatches: boolean;
  /** Returns the current entries that the filter may select. */
  candidates(filter: WatchFilter): Iterable<StoredEntry>;
}

export class WatcherSet implements CacheWatcherSource {
  readonly #cache: WatchedCache;
  readonly #limits: CacheLimits;
  readonly #watchers: WatcherIndex;
  readonly replay: SharedReplay;
  readonly fanOut = new FanOut();
  readonly bookmarkSchedule: BookmarkSchedule;
  history: EventHistory;
  /** A watch cannot resume from an earlier revision, although the store may have its changes. */
  oldestResumable = 0;
  #lastBookmark: { readonly revision: number; readonly event: WatchFrameEvent } | undefined;

  constructor(cache: WatchedCache, reader: EntryReader, limits: CacheLimits) {
    this.#cache = cache;
    this.#limits = limits;
    this.#watchers = new WatcherIndex(cache.kind.isNamespaced);
    this.bookmarkSchedule = new BookmarkSchedule(cache.clock);
    // On a historical store, earlier changes are replayed from the store.
    const { isHistorical, currentRevision = 0 } = cache.store;
    const start = isHistorical === true ? currentRevision : 0;
    this.history = new EventHistory(start, limits.maxHistoryCount, limits.maxHistoryBytes);
    const { store, kind } = cache;
    const source = {
      store,
      prefix: kind.prefix,
      reader,
      shared: new WeakMap<WatchEvent, Change>(),
    };
    this.replay = new SharedReplay(source, cache);
  }

  get trace(): Tracer {
    return this.#cache.trace;
  }

  get revision(): number {
    return this.#cache.revision;
  }

  get isNamespaced(): boolean {
    return this.#cache.kind.isNamespaced;
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** Takes any initial state and registers the watcher in one step, so that no change is missed. */
  openWatcher(from: WatchStart, options: CacheWatcherOptions, sink: WatchSink): Stop {
    const watcher = new CacheWatcher(this, options, sink);
    if (!this.#cache.canStartWatches) {
      // The cache was reset or its watches were suspended in the meantime, so the client must retry.
      watcher.end();
      return () => undefined;
    }
    this.#watchers.add(watcher);
    if (from.type === 'after' && from.revision < this.oldestResumable)
      watcher.expire(from.revision, this.oldestResumable);
    else if (from.type === 'state') {
      const entries = from.entries ?? this.#cache.candidates(options);
      watcher.startWithState(asAdded(this.#cache.kind.codec, entries), from.endBookmark);
    } else watcher.startAfter(from.type === 'after' ? from.revision : this.revision);
    return () => {
      watcher.stop();
    };
  }

  offer(change: Change): void {
    this.history.push(change);
    if (this.size > 0) this.#deliver(change);
    if (this.#cache.trace.mark !== undefined) this.#traceChange(change);
  }

  #deliver(change: Change): void {
    const recipients: { watcher: CacheWatcher; event: WatchFrameEvent }[] = [];
    let queuedCount = 0;
    this.#watchers.forEach(change, (watcher) => {
      if (watcher.isQueued) queuedCount += 1;
      const event = watcher.select(change);
      if (event === undefined) return;
      if (watcher.connection === undefined) watcher.sendNewest(event, change);
      else recipients.push({ watcher, event });
    });
    const count = recipients.length + queuedCount;
    if (count <= maxDirectRecipients) {
      for (const { watcher, event } of recipients) watcher.sendNewest(event, change);
      return;
    }
    for (const { watcher } of recipients) this.fanOut.enqueue(watcher);
    this.fanOut.charge(change, count);
  }

  #traceChange(change: Change): void {
    const { revision, path } = change;
    const ids: string[] = [];
    let watchers = 0;
    this.#watchers.forEach(change, ({ id }) => {
      watchers++;
      if (id !== undefined && ids.length < maxTracedWatchers) ids.push(id);
    });
    const key = this.#cache.kind.prefix + path;
    this.#cache.trace.mark?.('delivered', { revision, key, watchers, ids });
  }

  endAll(): void {
    for (const watcher of this.#watchers.allWatchers()) watcher.end();
    this.replay.clear();
  }

  /** Detaches all watchers. Each ends once it has sent the changes up to now. */
  drainAll(): void {
    for (const watcher of this.#watchers.allWatchers()) {
      this.detach(watcher);
      watcher.endWhenCaughtUp();
    }
  }

  /** Starts a new history after the kind was loaded at `revision`. */
  restart(revision: number): void {
    const { maxHistoryCount, maxHistoryBytes } = this.#limits;
    this.history = new EventHistory(revision, maxHistoryCount, maxHistoryBytes);
  }

  detach(watcher: CacheWatcher): void {
    this.#watchers.delete(watcher);
  }

  bookmark(revision: number, endsInitialEvents: boolean): WatchFrameEvent {
    if (endsInitialEvents) return this.#createBookmark(revision, true);
    if (this.#lastBookmark?.revision !== revision)
      this.#lastBookmark = { revision, event: this.#createBookmark(revision, false) };
    return this.#lastBookmark.event;
  }

  #createBookmark(revision: number, endsInitialEvents: boolean): WatchFrameEvent {
    const { kind, apiVersion } = this.#cache.kind.codec.form;
    const annotations = endsInitialEvents
      ? { annotations: { 'k8s.io/initial-events-end': 'true' } }
      : {};
    const object = {
      kind,
      apiVersion,
      metadata: { resourceVersion: String(revision), creationTimestamp: null, ...annotations },
    };
    const event = createWatchEvent('BOOKMARK', { bytes: Buffer.from(JSON.stringify(object)) });
    return endsInitialEvents ? { ...event, endsInitialEvents } : event;
  }
}

/** Presents the entries as ADDED changes. */
function* asAdded(codec: Codec, entries: Iterable<StoredEntry>): Generator<Change> {
  for (const entry of entries) {
    const { revision, path } = entry;
    yield new Change(codec, { revision, path }, undefined, entry);
  }
}
