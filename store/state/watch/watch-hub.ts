// Delivers each revision to the watchers of its keys. A watcher sees every revision from its start
// exactly once, complete and in order, whether live or replayed from history, because it switches
// between synced and unsynced synchronously at a revision boundary. A slow consumer costs one
// bounded queue, and nothing more until it reads again.
import { setMaxListeners } from 'node:events';
import { setImmediate } from 'node:timers';
import { StoreError } from '../../errors.ts';
import type { WatchEvent, WatchQuery } from '../../kv.ts';
import { IntervalTree } from './interval-tree.ts';
import type { RevisionChanges } from '../mvcc/keyspace.ts';
import { PrevKvCache } from './prev-kv-cache.ts';
import type { KeyChange } from '../mvcc/recent-revisions.ts';
import { ReplayLoop, type WatchedState } from './replay-loop.ts';
import { Watcher, type WatcherLimits, type StoreWatcherSource } from './watcher.ts';
import type { Incremental } from '../../../runtime/scheduler/incremental.ts';

/** The work units for matching one change against the watchers. */
const offerWork = 6;

export class WatchHub implements StoreWatcherSource {
  #state: WatchedState;
  readonly #limits: WatcherLimits & { readonly maxWatchers: number };
  /** Maps each watcher to a function that removes its abort listener. */
  readonly #all = new Map<Watcher, () => void>();
  readonly #byKey = new Map<string, Set<Watcher>>();
  readonly #byRange = new IntervalTree<Watcher>();
  readonly #awaitingProgress = new Set<Watcher>();
  readonly #previous = new PrevKvCache();
  readonly #replay: ReplayLoop;
  #progressScheduled = false;
  /** True while a revision is partially offered. No watcher may become synced during that time. */
  #isPublishing = false;
  #isClosed = false;

  constructor(state: WatchedState, limits: WatcherLimits & { readonly maxWatchers: number }) {
    this.#state = state;
    this.#limits = limits;
    this.#replay = new ReplayLoop(state, {
      previous: this.#previous,
      onCaughtUp: (watcher) => {
        this.#sync(watcher);
      },
    });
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
      // A watcher that was rewound during the publish reads this revision from the history.
      if (!watcher.isSynced) continue;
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
    this.#replay.add(watcher);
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

  suspend(watcher: Watcher): void {
    if (watcher.isSynced) this.unsync(watcher);
    this.#replay.delete(watcher);
  }

  remove(watcher: Watcher): void {
    this.suspend(watcher);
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
    this.#replay.install(state);
    this.#isPublishing = false;
    for (const watcher of [...this.#all.keys()]) {
      watcher.discardOffered();
      if (watcher.isSynced) {
        this.unsync(watcher);
        watcher.position = { revision: Math.max(next, watcher.startRevision), sub: 0 };
      }
      if (watcher.isWaiting) this.#replay.add(watcher);
      else watcher.wake();
    }
  }

  /** Ends every watch with 'stopped'. */
  close(): void {
    this.#isClosed = true;
    for (const watcher of [...this.#all.keys()]) watcher.end(new StoreError('stopped'));
  }

  /** Makes a watcher synced. During a publish it stays unsynced, and the replay tries again. */
  #sync(watcher: Watcher): void {
    if (this.#isPublishing) return;
    watcher.isSynced = true;
    this.#replay.delete(watcher);
    if (this.#awaitingProgress.has(watcher)) this.#scheduleProgress();
    if (!watcher.isSingleKey) {
      this.#byRange.add(watcher.range, watcher);
      return;
    }
    const { start } = watcher.range;
    const watchers = this.#byKey.get(start);
    if (watchers) watchers.add(watcher);
    else this.#byKey.set(start, new Set([watcher]));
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
