// Replays history for all unsynced watchers, like etcd's syncWatchersLoop. Each event-loop iteration
// reads at most one page, and offers it to the watchers whose position lies in it. Watchers that
// resume together therefore share one pass over the history, and one budget.
//
// A watcher joins when its consumer finds its queue empty. It leaves when its queue is full, so
// that a slow consumer holds back no other, or when it has caught up.
//
// A client that resumes many watches creates one per round trip, so it would need as many full
// pages. Pages therefore start small after each new watcher, and grow while no other arrives.
//
// A watcher of one key skips the revisions between that key's changes, which the index knows. It
// needs at most one page for each of those changes, however long the history is.
import { setImmediate } from 'node:timers';
import { StoreError } from '../../errors.ts';
import { firstRecordFrom } from '../mvcc/key-index.ts';
import type { WorkMeter } from '../work-meter.ts';
import { comparePositions, HistoryPage, type HistorySource } from './history-page.ts';
import type { PrevKvCache } from './prev-kv-cache.ts';
import { ReplayCache } from './replay-cache.ts';
import type { Watcher } from './watcher.ts';

/** The work units for searching a page for one watcher, and for offering it one change. */
const searchWork = 10;
const offerWork = 2;
/** The work units of the smallest page, which holds about 16 small changes. */
const minPageWork = 250;
const pageGrowthFactor = 1.25;

export interface WatchedState extends HistorySource {
  /** Watches that start below this revision fail with 'compacted'. */
  readonly compaction: { readonly revision: number };
}

export interface ReplayLoopDeps {
  readonly previous: PrevKvCache;
  /** Called for a watcher that has been offered every revision. It may decline to sync it yet. */
  readonly onCaughtUp: (watcher: Watcher) => void;
}

export class ReplayLoop {
  readonly #deps: ReplayLoopDeps;
  #state: WatchedState;
  /** Ordered by the time at which each was last served. */
  readonly #watchers = new Set<Watcher>();
  readonly #decoded = new ReplayCache();
  /** The page that was read last. It is released when the loop becomes idle. */
  #page: HistoryPage | undefined;
  /** The work that `add` has done since the last iteration. */
  #workOfAdds = 0;
  /** The size of the loop's next page in work units, before the slice budget limits it. */
  #nextPageWork = minPageWork;
  #revisionAtLastStep = 0;
  #isFurthestBehindNext = false;
  #isScheduled = false;

  constructor(state: WatchedState, deps: ReplayLoopDeps) {
    this.#state = state;
    this.#deps = deps;
  }

  /**
   * Starts or continues to replay history for a watcher. If the budget allows, a small page is
   * served at once, so that a watcher that is a few revisions behind does not wait for long replays.
   */
  add(watcher: Watcher): void {
    const isNew = !this.#watchers.has(watcher) && watcher.reported < watcher.startRevision;
    this.#watchers.add(watcher);
    this.#schedule();
    this.#skipToNextChange(watcher);
    this.#settle(watcher);
    if (this.#isBehind(watcher) && this.#workOfAdds < this.#state.keyspace.sliceBudget)
      this.#serveAtOnce(watcher);
    if (isNew && this.#isBehind(watcher)) this.#nextPageWork = minPageWork;
  }

  delete(watcher: Watcher): void {
    this.#watchers.delete(watcher);
  }

  /** Switches to the state from a snapshot. */
  install(state: WatchedState): void {
    this.#state = state;
    this.#page = undefined;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#workOfAdds = 0;
      if (this.#watchers.size === 0) this.#page = undefined;
      else {
        this.#schedule();
        this.#step();
      }
    });
  }

  #serveAtOnce(watcher: Watcher): void {
    const cached = this.#page;
    const page = cached?.contains(watcher.position) ? cached : this.#readPage(watcher, minPageWork);
    if (page === undefined) return;
    const meter = { work: 0 };
    this.#serve(watcher, page, meter);
    this.#workOfAdds += meter.work + (page === cached ? 0 : page.work);
  }

  #step(): void {
    for (const watcher of this.#watchers) this.#settle(watcher);
    const behind = [...this.#watchers].filter((watcher) => this.#isBehind(watcher));
    if (behind.length === 0) return;
    const cached = this.#page;
    const page =
      cached && behind.some(({ position }) => cached.contains(position))
        ? cached
        : this.#readPage(this.#chooseNext(behind), this.#takePageWork());
    if (page === undefined) return;
    const meter = { work: 0 };
    for (const watcher of behind) {
      if (meter.work >= this.#state.keyspace.sliceBudget) return;
      if (page.contains(watcher.position)) this.#serve(watcher, page, meter);
    }
  }

  /**
   * Alternates between two watchers. The one that is furthest behind reaches the others, and shares
   * their pages from then on. The one that has waited longest cannot be starved by new arrivals.
   */
  #chooseNext(behind: readonly Watcher[]): Watcher {
    this.#isFurthestBehindNext = !this.#isFurthestBehindNext;
    return behind.reduce((chosen, other) =>
      this.#isFurthestBehindNext && comparePositions(other.position, chosen.position) < 0
        ? other
        : chosen,
    );
  }

  /** Each new revision enlarges the page, so that small pages still keep up with the writes. */
  #takePageWork(): number {
    const { revision, sliceBudget } = this.#state.keyspace;
    const work = this.#nextPageWork + minPageWork * (revision - this.#revisionAtLastStep);
    this.#revisionAtLastStep = revision;
    this.#nextPageWork = Math.min(pageGrowthFactor * this.#nextPageWork, sliceBudget);
    return work;
  }

  /** Reads the page at a watcher's position, or ends the watcher if the page cannot be read. */
  #readPage(watcher: Watcher, work: number): HistoryPage | undefined {
    const maxWork = Math.min(work, this.#state.keyspace.sliceBudget);
    this.#page = undefined;
    endOnFailure(watcher, () => {
      this.#page = new HistoryPage(this.#state, watcher.position, maxWork, (entry) =>
        this.#decoded.decode(entry),
      );
    });
    return this.#page;
  }

  #serve(watcher: Watcher, page: HistoryPage, meter: WorkMeter): void {
    endOnFailure(watcher, () => {
      this.#offerPage(watcher, page, meter);
    });
    meter.work += searchWork;
    if (!this.#watchers.delete(watcher)) return;
    if (watcher.hasCapacity) this.#watchers.add(watcher);
    this.#skipToNextChange(watcher);
    this.#settle(watcher);
  }

  /** Stops early if the queue is full or the budget is spent, even in the middle of a revision. */
  #offerPage(watcher: Watcher, page: HistoryPage, meter: WorkMeter): void {
    const { previous } = this.#deps;
    previous.takeWork();
    for (const { revision, sub, change } of page.select(watcher.range, watcher.position)) {
      watcher.advanceTo({ revision, sub });
      if (!watcher.hasCapacity || meter.work >= this.#state.keyspace.sliceBudget) return;
      watcher.offer(change, revision);
      meter.work += offerWork + previous.takeWork();
    }
    watcher.advanceTo(page.end);
  }

  /** Moves a watcher of one key to that key's next change, or to the end of the history. */
  #skipToNextChange(watcher: Watcher): void {
    const { keyspace, compaction } = this.#state;
    const from = watcher.position.revision;
    // The index may have lost the changes below the compaction, so such a watcher must fail.
    if (!watcher.isSingleKey || from < compaction.revision) return;
    const entry = keyspace.index.get(watcher.range.start);
    const next = entry && firstRecordFrom(entry, from);
    const revision = next?.main ?? keyspace.revision + 1;
    if (revision > from) watcher.advanceTo({ revision, sub: 0 });
  }

  /** Ends a watcher whose next revision was compacted, and hands over one that has caught up. */
  #settle(watcher: Watcher): void {
    const compactRevision = Math.max(0, this.#state.compaction.revision);
    const { revision } = watcher.position;
    if (revision < compactRevision) watcher.end(new StoreError('compacted', { compactRevision }));
    else if (revision > this.#state.keyspace.revision) this.#deps.onCaughtUp(watcher);
  }

  #isBehind(watcher: Watcher): boolean {
    return (
      this.#watchers.has(watcher) && watcher.position.revision <= this.#state.keyspace.revision
    );
  }
}

/** A damaged entry fails the watches that need it. Thrown from the loop, it would end the process. */
function endOnFailure(watcher: Watcher, read: () => void): void {
  try {
    read();
  } catch (error) {
    watcher.end(error instanceof Error ? error : new Error(String(error)));
  }
}
