// The recent changes of one kind, oldest first, so that a watch can start from a recent revision.
// It is bounded by count, bytes and age, and older changes are replayed from the store.
import type { Codec } from '../codec.ts';
import type { StoredEntry } from './entry.ts';
import type { CacheEntry, WatchFrameEvent } from './watch-cache-types.ts';

const overheadBytes = 300;
/** This many changes are kept whatever their age, as in kube-apiserver. */
const minCount = 100;

/** One change to one object. At least one of `before` and `after` is set. */
export class Change {
  readonly revision: number;
  /** `namespace/name` or `name`. */
  readonly path: string;
  readonly before: StoredEntry | undefined;
  readonly after: StoredEntry | undefined;
  /** The retained memory: both states, plus a serialized event for each. */
  readonly sizeBytes: number;
  readonly #codec: Codec;
  #added: WatchFrameEvent | undefined;
  #modified: WatchFrameEvent | undefined;
  #deleted: WatchFrameEvent | undefined;

  constructor(
    codec: Codec,
    at: { readonly revision: number; readonly path: string },
    before: StoredEntry | undefined,
    after: StoredEntry | undefined,
  ) {
    this.#codec = codec;
    this.revision = at.revision;
    this.path = at.path;
    this.before = before;
    this.after = after;
    const stateBytes = (before?.sizeBytes ?? 0) + (after?.sizeBytes ?? 0);
    this.sizeBytes = 2 * stateBytes + at.path.length + overheadBytes;
  }

  /** The bytes charged to the work budget when a watcher processes this change. */
  get readBytes(): number {
    return 2 * ((this.before?.sizeBytes ?? 0) + (this.after?.sizeBytes ?? 0)) + overheadBytes;
  }

  /** True if evaluating a selector against this change may be slow. */
  get hasManyLabels(): boolean {
    return this.after?.hasManyLabels === true || this.before?.hasManyLabels === true;
  }

  /**
   * Returns the event for a watcher with this selector, or undefined if it gets none. An object that
   * enters the selection is ADDED. One that leaves it is DELETED, with its last selected state.
   */
  eventFor(selects: ((entry: CacheEntry) => boolean) | undefined): WatchFrameEvent | undefined {
    const { before, after } = this;
    const wasSelected = before !== undefined && (selects === undefined || selects(before));
    const isSelected = after !== undefined && (selects === undefined || selects(after));
    if (isSelected && wasSelected)
      return (this.#modified ??= createWatchEvent('MODIFIED', after, before));
    if (isSelected) return (this.#added ??= createWatchEvent('ADDED', after));
    if (!wasSelected) return undefined;
    return (this.#deleted ??= createWatchEvent('DELETED', this.#lastState(before)));
  }

  #lastState(before: StoredEntry): Pick<StoredEntry, 'bytes'> {
    return { bytes: this.#codec.withResourceVersion(before.bytes, this.revision) };
  }
}

export const createWatchEvent = (
  type: WatchFrameEvent['type'],
  object: Pick<CacheEntry, 'bytes'>,
  before?: StoredEntry,
): WatchFrameEvent => ({
  type,
  object,
  before,
  frames: new Map(),
});

/** The last change that a watcher processed. Without a path, it is the last of its revision. */
export interface WatchCursor {
  readonly revision: number;
  readonly path?: string | undefined;
}

/**
 * Changes are addressed by a position that counts from the first change ever added. A reader keeps
 * only its position, and can tell when the change there has been evicted.
 */
export class EventHistory {
  /** The history contains every change after this revision. */
  #startRevision: number;
  /** Slots before `head` are cleared, so that evicted changes can be garbage-collected. */
  #changes: (Change | undefined)[] = [];
  #head = 0;
  #newest: WatchCursor = { revision: 0 };
  /** The cursor of a watcher that has processed everything except the newest change. */
  beforeNewest: WatchCursor = { revision: 0 };
  /** The position of `changes[0]`. */
  #offset = 0;
  #sizeBytes = 0;
  readonly #maxCount: number;
  readonly #maxBytes: number;

  constructor(start: number, maxCount: number, maxBytes: number) {
    this.#startRevision = start;
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  /** A watch from this revision (exclusive) or a later one finds everything here. */
  get startRevision(): number {
    return this.#startRevision;
  }

  push(change: Change): void {
    const { revision, path } = change;
    this.beforeNewest =
      this.#newest.revision === revision ? this.#newest : { revision: revision - 1 };
    this.#newest = { revision, path };
    this.#changes.push(change);
    this.#sizeBytes += change.sizeBytes;
    while (
      this.#changes.length - this.#head > this.#maxCount ||
      (this.#sizeBytes > this.#maxBytes && this.#changes.length - this.#head > 1)
    ) {
      this.#dropOldest();
    }
  }

  /** The position of the oldest retained change. */
  get first(): number {
    return this.#offset + this.#head;
  }

  /** The position of the next change. */
  get end(): number {
    return this.#offset + this.#changes.length;
  }

  /** Returns undefined if the change was evicted or has not happened yet. */
  at(position: number): Change | undefined {
    return this.#changes[position - this.#offset];
  }

  /** Returns the first position after `revision`, which must be at least startRevision. */
  positionAfter(revision: number): number {
    let low = this.first;
    let high = this.end;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.at(middle)?.revision ?? 0) <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Evicts the changes up to and including `revision`. */
  dropThrough(revision: number): void {
    while ((this.#changes[this.#head]?.revision ?? Infinity) <= revision) this.#dropOldest();
    this.#startRevision = Math.max(this.#startRevision, revision);
  }

  /** Like `dropThrough`, but keeps the newest changes, so that a quiet kind loses no history. */
  trimThrough(revision: number): void {
    while (this.end - this.first > minCount && (this.at(this.first)?.revision ?? 0) <= revision)
      this.#dropOldest();
  }

  #dropOldest(): void {
    const oldest = this.#changes[this.#head];
    if (oldest === undefined) return;
    this.#startRevision = oldest.revision;
    this.#sizeBytes -= oldest.sizeBytes;
    this.#changes[this.#head] = undefined;
    this.#head += 1;
    // Removing the cleared slots copies the array, so it waits until they are the majority.
    if (this.#head > 1024 && this.#head * 2 > this.#changes.length) {
      this.#changes = this.#changes.slice(this.#head);
      this.#offset += this.#head;
      this.#head = 0;
    }
  }
}
