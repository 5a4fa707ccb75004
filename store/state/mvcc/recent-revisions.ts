// An in-memory cache of the decoded changes of recent revisions. It serves watchers, and reads of
// data that the backend has not committed yet. It holds a contiguous run of revisions up to the
// current one. Count and size limits apply, but only committed revisions are evicted.
import assert from 'node:assert/strict';
import type { KeyValue, WatchEvent } from '../../kv.js';

/** One change to a key. `eventWithPrevious` is filled in when a watcher first needs prevKv. */
export interface RowEvent {
  readonly key: string;
  readonly event: WatchEvent;
  eventWithPrevious: WatchEvent | undefined;
}

export interface RecentLimits {
  readonly revisionsMax: number;
  readonly bytesMax: number;
}

export const recentLimitsDefault: RecentLimits = { revisionsMax: 10_000, bytesMax: 16 * 2 ** 20 };
const rowOverheadBytes = 300;

/** Returns the bytes that one change counts against the size limit. */
export const recentBytesOf = (key: string, value: Uint8Array): number =>
  rowOverheadBytes + key.length + value.length;

interface Slot {
  /** Indexed by sub-revision. */
  readonly rows: readonly RowEvent[];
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

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Adds the next revision.
   * @param bytes the sum of recentChangeBytes(). The caller accumulates it, because a revision can
   * have a million changes.
   */
  add(revision: number, rows: readonly RowEvent[], bytes: number): void {
    assert(revision === this.#base + this.#slots.length, 'revisions have no gaps');
    this.#slots.push({ rows, bytes });
    this.#bytes += bytes;
  }

  rows(revision: number): readonly RowEvent[] | undefined {
    return revision < this.#first ? undefined : this.#slots[revision - this.#base]?.rows;
  }

  find(revision: number, sub: number): KeyValue | undefined {
    return this.rows(revision)?.[sub]?.event.kv;
  }

  /** Evicts revisions that exceed the limits, but none newer than `committedRevision`. */
  trim(committedRevision: number): void {
    const { revisionsMax, bytesMax } = this.#limits;
    const end = this.#base + this.#slots.length;
    while (
      this.#first <= committedRevision &&
      (end - this.#first > revisionsMax || this.#bytes > bytesMax)
    ) {
      const index = this.#first - this.#base;
      this.#bytes -= this.#slots[index]?.bytes ?? 0;
      this.#slots[index] = spentSlot;
      this.#first++;
    }
    const spent = this.#first - this.#base;
    if (spent * 2 < this.#slots.length) return;
    this.#slots = this.#slots.slice(spent);
    this.#base = this.#first;
  }
}

const spentSlot: Slot = { rows: [], bytes: 0 };
