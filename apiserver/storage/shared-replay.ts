// Lets the watchers of one kind share their replays from the store. Each store watch delivers every
// change of the kind, so hundreds of them would starve the watch that feeds the cache.
//
// One read runs at a time. It fetches a page of revisions, which goes to every watcher that is
// waiting for one of them. The latest pages are kept briefly for watchers that are slower or
// arrive later, so no read waits for a watcher.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../../store/index.ts';
import type { Change } from './cache/event-history.ts';
import { ExpiringMap } from './cache/expiring-map.ts';
import { replayFromStore, type ReplaySource } from './store-replay.ts';
import type { Memory } from '../../runtime/memory/memory.ts';

/** In `Change.sizeBytes`, which is twice what the store sends. */
const maxPageBytes = 16 * 2 ** 20;
const maxRecentPages = 4;
const recentPageTtlMs = 10_000;

/** Every change after `start`, up to and including `end`. */
export interface Page {
  readonly start: number;
  readonly end: number;
  readonly changes: readonly Change[];
}

interface SharedReplayDeps {
  readonly clock: Clock;
  readonly memory: Memory;
  /** The cache's revision, at which a page ends at the latest. */
  readonly revision: number;
}

interface Waiter {
  readonly after: number;
  readonly resolve: (page: Page) => void;
  readonly reject: (error: unknown) => void;
}

export class SharedReplay {
  readonly #source: ReplaySource;
  readonly #cache: SharedReplayDeps;
  readonly #recentPages: ExpiringMap<number, Page>;
  readonly #waiters = new Set<Waiter>();
  /** It is set while pages are read, and ends a read for which no watcher waits any more. */
  #aborter: AbortController | undefined;

  constructor(source: ReplaySource, cache: SharedReplayDeps) {
    this.#source = source;
    this.#cache = cache;
    this.#recentPages = new ExpiringMap(cache.clock, cache.memory, recentPageTtlMs);
  }

  /** Forgets the pages, because the store may have compacted them, or may have another history. */
  clear(): void {
    this.#recentPages.clear();
  }

  /** Returns a page with the next changes. It may start earlier, and is empty if `signal` aborts. */
  async readAfter(after: number, signal: AbortSignal): Promise<Page> {
    const recent = [...this.#recentPages.values()].find(
      ({ start, end }) => start <= after && after < end,
    );
    return recent ?? this.#waitForPage(after, signal);
  }

  async #waitForPage(after: number, signal: AbortSignal): Promise<Page> {
    let leave = (): void => undefined;
    try {
      return await new Promise((resolve, reject) => {
        const waiter = { after, resolve, reject };
        leave = () => {
          this.#waiters.delete(waiter);
          if (this.#waiters.size === 0) this.#aborter?.abort();
          resolve({ start: after, end: after, changes: [] });
        };
        signal.addEventListener('abort', leave);
        this.#waiters.add(waiter);
        if (this.#aborter === undefined) void this.#serveWaiters();
      });
    } finally {
      signal.removeEventListener('abort', leave);
    }
  }

  /** Serves the waiters in order of revision and then starts again, so that none waits forever. */
  async #serveWaiters(): Promise<void> {
    let start = 0;
    while (this.#waiters.size > 0) {
      const wanted = [...this.#waiters].map(({ after }) => after).sort((a, b) => a - b);
      start = wanted.find((after) => after > start) ?? wanted[0] ?? 0;
      this.#aborter = new AbortController();
      await this.#servePage(start, this.#aborter.signal);
    }
    this.#aborter = undefined;
  }

  async #servePage(start: number, signal: AbortSignal): Promise<void> {
    try {
      const page = await this.#readPage(start, signal);
      if (this.#recentPages.size >= maxRecentPages) this.#recentPages.deleteOldest();
      if (!signal.aborted) this.#recentPages.set(start, page);
      for (const { resolve } of this.#takeWaiters(start, page.end)) resolve(page);
    } catch (error) {
      const oldestRevision = error instanceof StoreError ? error.compactRevision : undefined;
      for (const { reject } of this.#takeWaiters(start, (oldestRevision ?? 0) - 1)) reject(error);
    }
  }

  async #readPage(start: number, signal: AbortSignal): Promise<Page> {
    const lastRevision = this.#cache.revision;
    const changes: Change[] = [];
    let end = start;
    let sizeBytes = 0;
    for await (const batch of replayFromStore(this.#source, start, signal)) {
      for (const change of batch.changes) {
        changes.push(change);
        sizeBytes += change.sizeBytes;
        this.#cache.memory.onCopy?.(change.sizeBytes / 2);
      }
      end = batch.revision;
      if (end >= lastRevision || sizeBytes >= maxPageBytes) break;
    }
    return { start, end, changes };
  }

  /** Removes the waiters at `start`, and those between `start` and `end`. */
  #takeWaiters(start: number, end: number): Waiter[] {
    const taken = [...this.#waiters].filter(
      ({ after }) => after === start || (start < after && after < end),
    );
    for (const waiter of taken) this.#waiters.delete(waiter);
    return taken;
  }
}
