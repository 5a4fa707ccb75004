// An in-memory cache of the decoded changes of recent revisions. It serves watchers, and reads of
// data that the backend has not committed yet. It holds a contiguous run of revisions up to the
// current one. Count and size limits apply, but only committed revisions are evicted.
import assert from 'node:assert/strict';
import type { KeyValue, WatchEvent } from '../../kv.ts';

/** One change to a key. `eventWithPrevious` is filled in when a watcher first needs prevKv. */
export interface KeyChange {
  readonly key: string;
  readonly event: WatchEvent;
  eventWithPrevious: WatchEvent | undefined;
}

export interface RecentLimits {
  readonly maxRevisions: number;
  readonly maxBytes: number;
}

export const defaultRecentLimits: RecentLimits = { maxRevisions: 10_000, maxBytes: 16 * 2 ** 20 };
const changeOverheadBytes = 300;

/** Returns the bytes that one change counts against the size limit. */
export const recentChangeBytes = (key: string, value: Uint8Array): number =>
  changeOverheadBytes + key.length + value.length;

interface Slot {
  /** Indexed by sub-revision. */
  readonly changes: readonly KeyChange[];
  readonly bytes: number;
}

export class RecentRevisions {
  readonly #limits: RecentLimits;
  /** Indexed by revision - #base. Slots before #first are evicted, and are periodically removed. */
  #slots: Slot[] = [];
  #base: number;
  #first: number;
  #bytes = 0;

  /** Starts empty. The first revision to add is `revision` + 1. */
  constructor(revision: number, limits: RecentLimits) {
    this.#limits = limits;
    this.#first = revision + 1;
    this.#base = revision + 1;
  }

  /** The oldest cached revision. */
  get first(): number {
    return this.#first;
  }

  /**
   * Adds the next revision.
   * @param bytes the sum of recentChangeBytes(). The caller accumulates it, because a revision can
   * have a million changes.
   */
  add(revision: number, changes: readonly KeyChange[], bytes: number): void {
    assert(revision === this.#base + this.#slots.length, 'revisions have no gaps');
    this.#slots.push({ changes, bytes });
    this.#bytes += bytes;
  }

  changes(revision: number): readonly KeyChange[] | undefined {
    return revision < this.#first ? undefined : this.#slots[revision - this.#base]?.changes;
  }

  find(revision: number, sub: number): KeyValue | undefined {
    return this.changes(revision)?.[sub]?.event.kv;
  }

  /** Evicts revisions that exceed the limits, but none newer than `committedRevision`. */
  trim(committedRevision: number): void {
    const { maxRevisions, maxBytes } = this.#limits;
    const end = this.#base + this.#slots.length;
    while (
      this.#first <= committedRevision &&
      (end - this.#first > maxRevisions || this.#bytes > maxBytes)
    ) {
      const index = this.#first - this.#base;
      this.#bytes -= this.#slots[index]?.bytes ?? 0;
      this.#slots[index] = evictedSlot;
      this.#first++;
    }
    const evicted = this.#first - this.#base;
    if (evicted * 2 < this.#slots.length) return;
    this.#slots = this.#slots.slice(evicted);
    this.#base = this.#first;
  }
}

const evictedSlot: Slot = { changes: [], bytes: 0 };
