// Delivers each revision to the watchers of its keys. A watcher sees every revision from its start
// exactly once, complete and in order, whether live or replayed from history, because it switches
// between synced and unsynced synchronously at a revision boundary. A slow consumer costs one
// bounded queue, and nothing more until it reads again.
import { setMaxListeners } from 'node:events';
import { setImmediate } from 'node:timers';
import { StoreError } from '../../errors.js';
import type { WatchEvent, WatchQuery } from '../../kv.js';
import { IntervalTree } from './interval-tree.js';
import type { Keyspace, RevisionChanges } from '../mvcc/keyspace.js';
import { PrevKvCache } from './prev-kv-cache.js';
import type { KeyChange } from '../mvcc/recent-revisions.js';
import { ReplayCache } from './replay-cache.js';
import { parseRevisionKey, encodeRevisionKey } from '../mvcc/revision.js';
import { inRange } from '../../backend/sorted-map.js';
import type { Backend } from '../../backend/backend.js';
import { Watcher, type WatcherLimits, type StoreWatcherSource } from './watcher.js';
import type { Incremental } from '../../../runtime/scheduler/incremental.js';

/** These limits keep one replay step to a few milliseconds. */
const maxReplayEntries = 2_000;
const maxReplayBytes = 4 * 2 ** 20;
/** The work units for matching one change against watchers, and for advancing one revision. */
const offerWork = 6;
const revisionWork = 20;

export interface WatchedState {
  readonly keyspace: Keyspace;
  readonly backend: Backend;
  /** Watches that start below this revision fail with 'compacted'. */
  readonly compaction: { readonly revision: number };
}

export class WatchHub implements StoreWatcherSource {
  #state: WatchedState;
  readonly #limits: WatcherLimits & { readonly maxWatchers: number };
  /** Maps each watcher to a function that removes its abort listener. */
  readonly #all = new Map<Watcher, () => void>();
  readonly #byKey = new Map<string, Set<Watcher>>();
  readonly #byRange = new IntervalTree<Watcher>();
  readonly #awaitingProgress = new Set<Watcher>();
  readonly #previous = new PrevKvCache();
  readonly #replayed = new ReplayCache();
  #progressScheduled = false;
  /** True while a revision is partially offered. No watcher may become synced during that time. */
  #isPublishing = false;
  #isClosed = false;

  constructor(state: WatchedState, limits: WatcherLimits & { readonly maxWatchers: number }) {
    this.#state = state;
    this.#limits = limits;
  }

  get revision(): number {
    return this.#state.keyspace.revision;
  }

  get watcherCount(): number {
    return this.#all.size;
  }

  /** Creates a watcher. Its start revision is fixed now, not at the first read. */
  watch(query: WatchQuery, signal: AbortSignal): Watcher {
    const current = this.#state.keyspace.revision;
    const watcher = new Watcher(query, query.startRevision || current + 1, this.#limits, this);
    if (signal.aborted) watcher.end(undefined);
    else if (this.#isClosed) watcher.end(new StoreError('stopped'));
    else if (this.#all.size >= this.#limits.maxWatchers)
      watcher.end(new StoreError('too-many-requests'));
    else {
      this.#all.set(watcher, endOnAbort(watcher, signal));
      if (watcher.startRevision > current) this.#sync(watcher);
    }
    return watcher;
  }

  /**
   * Offers a revision's changes to the matching watchers incrementally. It then calls `finalize`
   * and delivers them synchronously, so that no watcher sees a revision that cannot be read yet.
   */
  *publish({ revision, changes }: RevisionChanges, finalize: () => void): Incremental<void> {
    const touched: Watcher[] = [];
    if (this.#all.size > 0) {
      this.#isPublishing = true;
      let work = 0;
      for (const change of changes) {
        if (work > this.#state.keyspace.sliceBudget) {
          work = 0;
          yield undefined;
        }
        this.#offer(change, revision, touched);
        work += offerWork + this.#previous.takeWork();
      }
      this.#isPublishing = false;
    }
    finalize();
    this.#deliver(revision, touched);
  }

  /** Like publish(), for a revision with few changes. */
  publishNow({ revision, changes }: RevisionChanges, finalize: () => void): void {
    const touched: Watcher[] = [];
    if (this.#all.size > 0) for (const change of changes) this.#offer(change, revision, touched);
    this.#previous.takeWork();
    finalize();
    this.#deliver(revision, touched);
  }

  #deliver(revision: number, touched: readonly Watcher[]): void {
    for (const watcher of touched) {
      // A watcher that gets events asks for progress again when it has read them.
      if (watcher.isWaiting) this.#awaitingProgress.delete(watcher);
      watcher.deliver(revision);
    }
    if (this.#awaitingProgress.size > 0) this.#scheduleProgress();
  }

  #offer(change: KeyChange, revision: number, touched: Watcher[]): void {
    const offer = (watcher: Watcher): void => {
      if (watcher.offer(change, revision)) touched.push(watcher);
    };
    this.#byKey.get(change.key)?.forEach(offer);
    this.#byRange.forKey(change.key, offer);
  }

  replay(watcher: Watcher): void {
    const compactRevision = this.#state.compaction.revision;
    if (watcher.position < Math.max(0, compactRevision)) {
      watcher.end(new StoreError('compacted', { compactRevision: Math.max(0, compactRevision) }));
      return;
    }
    if (watcher.position >= this.#state.keyspace.recent.first) this.#replayRecent(watcher);
    else this.#replayBackend(watcher);
    if (watcher.position > this.#state.keyspace.revision) this.#sync(watcher);
  }

  awaitProgress(watcher: Watcher): void {
    this.#awaitingProgress.add(watcher);
    if (watcher.reported < this.#state.keyspace.revision) this.#scheduleProgress();
  }

  withPrevious(change: KeyChange): WatchEvent {
    return this.#previous.withPrevKv(change, this.#state);
  }

  unsync(watcher: Watcher): void {
    watcher.isSynced = false;
    if (watcher.isSingleKey) {
      const watchers = this.#byKey.get(watcher.range.start);
      if (watchers?.delete(watcher) && watchers.size === 0) this.#byKey.delete(watcher.range.start);
    } else this.#byRange.remove(watcher.range, watcher);
  }

  remove(watcher: Watcher): void {
    if (watcher.isSynced) this.unsync(watcher);
    this.#all.get(watcher)?.();
    this.#all.delete(watcher);
    this.#awaitingProgress.delete(watcher);
  }

  /**
   * Switches to the state from a snapshot. The skipped revisions were never published, so as in
   * etcd, every watcher becomes unsynced and replays them from the new backend.
   */
  install(state: WatchedState): void {
    const next = this.#state.keyspace.revision + 1;
    this.#state = state;
    this.#isPublishing = false;
    for (const watcher of [...this.#all.keys()]) {
      watcher.discardOffered();
      if (watcher.isSynced) {
        this.unsync(watcher);
        watcher.position = Math.max(next, watcher.startRevision);
      }
      if (watcher.isWaiting) this.#resume(watcher);
      else watcher.wake();
    }
  }

  /** Replays history for a watcher with a waiting consumer, until it has an event or is synced. */
  #resume(watcher: Watcher): void {
    if (this.#isClosed || !isBehind(watcher)) return;
    this.replay(watcher);
    if (isBehind(watcher)) {
      setImmediate(() => {
        this.#resume(watcher);
      });
    } else if (this.#awaitingProgress.size > 0) this.#scheduleProgress();
  }

  /** Ends every watch with 'stopped'. */
  close(): void {
    this.#isClosed = true;
    for (const watcher of [...this.#all.keys()]) watcher.end(new StoreError('stopped'));
  }

  /** Makes a watcher synced. During a publish it stays unsynced, and tries again later. */
  #sync(watcher: Watcher): void {
    if (this.#isPublishing) return;
    watcher.isSynced = true;
    if (!watcher.isSingleKey) {
      this.#byRange.add(watcher.range, watcher);
      return;
    }
    const { start } = watcher.range;
    const watchers = this.#byKey.get(start);
    if (watchers) watchers.add(watcher);
    else this.#byKey.set(start, new Set([watcher]));
  }

  /**
   * Replays from memory. If a revision exceeds the budget, the watcher keeps its partial progress.
   */
  #replayRecent(watcher: Watcher): void {
    const { revision: current, recent, sliceBudget } = this.#state.keyspace;
    this.#previous.takeWork();
    for (let work = 0; watcher.position <= current && watcher.hasCapacity; work += revisionWork) {
      const revision = watcher.position;
      const changes = recent.changes(revision) ?? [];
      for (let sub = watcher.positionSub; sub < changes.length; sub++) {
        const change = changes[sub];
        if (work > sliceBudget) {
          watcher.positionSub = sub;
          return;
        }
        if (change && inRange(watcher.range, change.key)) watcher.offer(change, revision);
        work += offerWork + this.#previous.takeWork();
      }
      watcher.position++;
      watcher.positionSub = 0;
      watcher.deliver(revision);
    }
  }

  /** Replays from the backend, which has every revision that was evicted from memory. */
  #replayBackend(watcher: Watcher): void {
    const { recent, sliceBudget } = this.#state.keyspace;
    const recentFirst = recent.first;
    let entryCount = 0;
    let bytes = 0;
    let work = 0;
    this.#previous.takeWork();
    const start = encodeRevisionKey(watcher.position, watcher.positionSub);
    for (const entry of this.#state.backend.scan('key', start)) {
      const { main, sub } = parseRevisionKey(entry.key);
      if (main > watcher.position) {
        watcher.deliver(watcher.position);
        watcher.position = Math.min(main, recentFirst);
        watcher.positionSub = 0;
        const isFull =
          entryCount >= maxReplayEntries || bytes >= maxReplayBytes || work > sliceBudget;
        const isEnough = isFull || !watcher.hasCapacity;
        if (main >= recentFirst || isEnough) return;
      } else if (
        entryCount >= 2 * maxReplayEntries ||
        bytes >= 2 * maxReplayBytes ||
        work > 2 * sliceBudget
      ) {
        // A step normally ends between revisions. At twice the limits, it ends within one.
        watcher.positionSub = sub;
        return;
      }
      entryCount++;
      bytes += entry.value.length;
      const event = this.#replayed.decode(entry);
      if (inRange(watcher.range, event.key)) watcher.offer(event, main);
      work += this.#previous.takeWork();
    }
    watcher.deliver(watcher.position);
    watcher.position = recentFirst;
    watcher.positionSub = 0;
  }

  #scheduleProgress(): void {
    if (this.#progressScheduled) return;
    this.#progressScheduled = true;
    // Deferring coalesces a burst of revisions into one progress notification.
    setImmediate(() => {
      this.#progressScheduled = false;
      const revision = this.#state.keyspace.revision;
      for (const watcher of this.#awaitingProgress) {
        if (watcher.isSynced) watcher.reportProgress(revision);
        if (!watcher.isWaiting) this.#awaitingProgress.delete(watcher);
      }
    });
  }
}

const isBehind = (watcher: Watcher): boolean => watcher.isWaiting && !watcher.isSynced;

function endOnAbort(watcher: Watcher, signal: AbortSignal): () => void {
  const abort = (): void => {
    watcher.end(undefined);
  };
  setMaxListeners(0, signal); // Many watches may share one signal, which is not a leak.
  signal.addEventListener('abort', abort, { once: true });
  return () => {
    signal.removeEventListener('abort', abort);
  };
}
