// One client's watch on the watch cache. It filters the changes of a kind by the client's selectors
// and sends them to a WatchSink, each once and in order. It has no queue: a watcher that cannot
// send keeps only its place in the kind's EventHistory, so a slow client costs no memory here.
//
// A watcher is in one of five states:
//
//   start --> catching up <-- the history covers the rest -- replaying
//               |     ^   --- its next change was evicted -->
//               |     |
//   no change is left | the sink is full, or the event loop's work budget is spent
//               v     |
//                live <--> queued           any state --> stopped
//
// - Catching up (`#catchUp`): an async loop sends any initial state, then reads the history from
//   `#position` and waits whenever the sink is full. `select` ignores new changes, because the loop
//   will find them in the history.
// - Replaying (`#replay`): the same loop reads evicted changes from the store. If the store has
//   compacted them, the watch ends with 410 Gone.
// - Live (`#isLive`): no loop runs, and `sendNewest` sends each change synchronously. `#position` and
//   `#cursor` are not updated, so `#leaveLive` sets both.
// - Queued (`isQueued`): a change had many recipients. No loop runs, and FanOut will call
//   `sendPostponed`. If one send is not enough, the watcher goes on to catch up.
// - Stopped (`isStopped`): final. It can happen during any await, so the loop checks after each.
//
// Nothing is missed or repeated between the states, for two reasons. WatcherSet.offer adds a change
// to the history before it offers it. And a watcher becomes live in the same synchronous step in
// which it finds `#position` at the end of the history.
//
// The place is kept in two forms. `#position` is an index into the history, and is useless after an
// eviction. `#cursor` is a revision, from which the store can replay. It also has a path, because
// one transaction can change several objects and the sink can fill up between them.
import { ApiError, internalError } from '../../apimachinery/api-error.ts';
import type { Page, SharedReplay } from '../shared-replay.ts';
import { UnreadableValue } from '../decryption-state.ts';
import type { Equality } from './attribute.ts';
import type { BookmarkSchedule } from './bookmark-schedule.ts';
import {
  createWatchEvent,
  type Change,
  type EventHistory,
  type WatchCursor,
} from './event-history.ts';
import {
  sparseBytesOf,
  type CacheEntry,
  type WatchFrameEvent,
  type WatchSink,
} from './watch-cache-types.ts';
import { tooOldVersion } from './version-errors.ts';
import type { Tracer } from '../../../store/index.ts';
import { tryChargeEvent, yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';

export interface WatchFilter {
  /** Unset for a cluster-scoped kind. */
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  /** The label and field selector. If unset, every object in scope matches. */
  readonly selects?: ((entry: CacheEntry) => boolean) | undefined;
  /** Requirements that `selects` implies, for the indexes. */
  readonly equalities?: readonly Equality[] | undefined;
}

export interface CacheWatcherOptions extends WatchFilter {
  readonly bookmarks: boolean;
  /** The server ends the watch after this long: a last bookmark goes out shortly before. */
  readonly timeoutMs?: number | undefined;
}

/** The parts of the watch cache that a watcher uses. */
export interface CacheWatcherSource {
  readonly bookmarkSchedule: BookmarkSchedule;
  readonly trace: Tracer;
  /** Everything up to this revision is in the history, and has been offered to live watchers. */
  readonly revision: number;
  readonly history: EventHistory;
  readonly isNamespaced: boolean;
  bookmark(revision: number, endsInitialEvents: boolean): WatchFrameEvent;
  /** Changes after a revision, from the store. */
  readonly replay: SharedReplay;
  detach(watcher: CacheWatcher): void;
}

/** While a watcher catches up, it sends events in batches of about this size. */
const maxBatchBytes = 64 * 1024;
/** A queued or replaying watcher processes changes of about this size at once, in `Change.readBytes`. */
const maxBatchReadBytes = 1024 * 1024;
/** A larger change needs a reservation, unless it is in the history, which all watchers share. */
const maxUnreservedBytes = 256 * 1024;
const bookmarkIntervalSeconds = 60;
const lastBookmarkBeforeMs = 2_000;

export class CacheWatcher {
  readonly options: CacheWatcherOptions;
  /** See `WatchSink.connection`. */
  readonly connection: object | undefined;
  readonly #sink: WatchSink;
  readonly #cache: CacheWatcherSource;
  /** The cache starts another history when it loads again, in which `#position` has no meaning. */
  readonly #history: EventHistory;
  /** Cancels a replay. Few watchers need one, and aborting it costs more than the rest of `stop`. */
  #aborter: AbortController | undefined;
  #isStopped = false;
  #isLive = false;
  #isQueued = false;
  #endsWhenCaughtUp = false;
  #hasReservation = false;
  /** The last change that was sent or filtered out. It is not updated while live. */
  #cursor: WatchCursor = { revision: 0 };
  /** The history position of the next change to process. It is not updated while live. */
  #position = 0;
  /** The times of the next bookmark and of the last one, in the seconds of BookmarkSchedule. */
  #bookmarkSecond = 0;
  #lastBookmarkSecond: number | undefined;

  constructor(cache: CacheWatcherSource, options: CacheWatcherOptions, sink: WatchSink) {
    this.#cache = cache;
    this.#history = cache.history;
    this.options = options;
    this.connection = sink.connection;
    this.#sink = sink;
  }

  /** The request ID, if any. */
  get id(): string | undefined {
    return this.#sink.id;
  }

  get isQueued(): boolean {
    return this.#isQueued;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Starts sending the changes after a revision. */
  startAfter(revision: number): void {
    const history = this.#history;
    this.#cursor = { revision };
    // A position before the first one makes the loop replay from the store.
    this.#position =
      revision < history.startRevision ? history.first - 1 : history.positionAfter(revision);
    this.#scheduleBookmarks();
    this.#run(() => this.#catchUp());
  }

  /** Ends the watch with 410, because it cannot start from a revision before `oldest`. */
  expire(revision: number, oldest: number): void {
    this.#fail(tooOldVersion(revision, oldest));
  }

  /** Sends `state`, which must be current, followed by later changes. */
  startWithState(state: Iterable<Change>, endBookmark: boolean): void {
    const { revision } = this.#cache;
    this.#cursor = { revision };
    this.#position = this.#history.end;
    this.#scheduleBookmarks();
    this.#run(async () => {
      const last = endBookmark ? [this.#cache.bookmark(revision, true)] : [];
      await this.#sendChanges(state, 'own', last);
      await this.#catchUp();
    });
  }

  /**
   * Returns the event for the newest change, after which the caller must call `sendNewest` or
   * `postponeNewest`. A watcher that is not live has none, and reads the history later.
   */
  select(change: Change): WatchFrameEvent | undefined {
    if (!this.#isLive || this.#isProcessed(change)) return undefined;
    const { selects } = this.options;
    try {
      if (selects === undefined || !change.hasManyLabels || tryChargeEvent(change.readBytes))
        return change.eventFor(selects);
      this.#catchUpFromNewest();
    } catch (error) {
      this.#failIfUnreadable(error);
    }
    return undefined;
  }

  sendNewest(event: WatchFrameEvent, change: Change): void {
    if (!this.#isLive) return;
    try {
      if (tryChargeEvent(event.object.bytes.length)) this.#sendLive(event, change);
      else this.#catchUpFromNewest();
    } catch (error) {
      this.#failIfUnreadable(error);
    }
  }

  /** Sends nothing, from the newest change on, until `sendPostponed` is called. */
  postponeNewest(): void {
    if (!this.#isLive) return;
    const history = this.#history;
    this.#leaveLive(history.beforeNewest, history.end - 1);
    this.#isQueued = true;
  }

  /** Sends the missed events together. Returns the `readBytes` of the changes that it processed. */
  sendPostponed(): number {
    if (!this.#isQueued) return 0;
    this.#isQueued = false;
    const history = this.#history;
    const events: WatchFrameEvent[] = [];
    let readBytes = 0;
    try {
      for (const change of this.#unprocessed(history)) {
        const event = this.#eventFor(change);
        if (event !== undefined) events.push(event);
        readBytes += change.readBytes;
        if (readBytes >= maxBatchReadBytes) break;
      }
      if (events.length > 0 && !this.#sink.send(events)) this.#catchUpOnceDrained();
      else if (this.#position === history.end) this.#onCaughtUp();
      else this.#run(() => this.#catchUp());
    } catch (error) {
      this.#fail(error);
    }
    return readBytes;
  }

  onBookmarkDue(): void {
    this.#sendBookmark();
    const second = this.#bookmarkSecond;
    if (!this.isStopped && second !== this.#lastBookmarkSecond) this.#scheduleBookmarkAfter(second);
  }

  /** Ends the watch from the server side and notifies the client. */
  end(): void {
    if (this.isStopped) return;
    this.stop();
    this.#sink.end();
  }

  /** Like `end`, but first sends the rest of the history. */
  endWhenCaughtUp(): void {
    if (this.#isLive) this.end();
    else this.#endsWhenCaughtUp = true;
  }

  /** Ends the watch without notifying the client. */
  stop(): void {
    if (this.isStopped) return;
    this.#isLive = false;
    this.#isQueued = false;
    this.#isStopped = true;
    this.#aborter?.abort();
    this.#cache.bookmarkSchedule.delete(this.#bookmarkSecond, this);
    this.#cache.detach(this);
  }

  #run(work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      this.#fail(error);
    });
  }

  #failIfUnreadable(error: unknown): void {
    if (!(error instanceof UnreadableValue)) throw error;
    this.#fail(error);
  }

  /** Ends the watch with an ERROR event. */
  #fail(error: unknown): void {
    if (this.isStopped) return;
    const { message } = error instanceof Error ? error : { message: String(error) };
    const failure = error instanceof ApiError ? error : internalError(message, error);
    this.#sink.send([createErrorEvent(failure.toStatus())]);
    if (this.id !== undefined)
      this.#cache.trace.mark?.('responded', { id: this.id, code: failure.code, message });
    this.end();
  }

  /**
   * Tells whether the cursor covers the change's whole revision, as when a watch starts from a
   * revision that the cache has not reached. Paths need no comparison: within a partly sent
   * revision, `#position` is already past the changes that were sent.
   */
  #isProcessed({ revision }: Change): boolean {
    const cursor = this.#cursor;
    return (
      revision < cursor.revision || (revision === cursor.revision && cursor.path === undefined)
    );
  }

  #sendLive(event: WatchFrameEvent, cursor: WatchCursor): void {
    if (this.#sink.send([event])) return;
    this.#leaveLive(cursor, this.#history.end);
    this.#catchUpOnceDrained();
  }

  #eventFor(change: Change): WatchFrameEvent | undefined {
    const { options } = this;
    return isInScope(change.path, options, this.#cache.isNamespaced)
      ? change.eventFor(options.selects)
      : undefined;
  }

  #onCaughtUp(): void {
    if (this.#hasReservation) this.#sink.endReservation?.();
    this.#hasReservation = false;
    if (this.#endsWhenCaughtUp) this.end();
    else this.#isLive = !this.isStopped;
  }

  #leaveLive({ revision, path }: WatchCursor, position: number): void {
    this.#isLive = false;
    this.#cursor = { revision, path };
    this.#position = position;
  }

  /** Leaves the newest change to the loop, because the event loop's work budget is spent. */
  #catchUpFromNewest(): void {
    const history = this.#history;
    this.#leaveLive(history.beforeNewest, history.end - 1);
    this.#run(() => this.#catchUp());
  }

  #catchUpOnceDrained(): void {
    this.#run(async () => {
      await this.#drained();
      await this.#catchUp();
    });
  }

  /** Catches up until the watcher is live. */
  async #catchUp(): Promise<void> {
    const history = this.#history;
    while (!this.isStopped) {
      await this.#sendChanges(this.#unprocessed(history), 'shared');
      if (this.#position < history.first) await this.#replay(history);
      else if (this.#position === history.end) {
        this.#onCaughtUp();
        return;
      }
    }
  }

  *#unprocessed(history: EventHistory): Generator<Change> {
    for (;;) {
      const change = history.at(this.#position);
      if (change === undefined) return;
      this.#position += 1;
      if (this.#isProcessed(change)) continue;
      this.#cursor = { revision: change.revision, path: change.path };
      yield change;
    }
  }

  /**
   * Replays up to one page of evicted changes from the store. A watcher that waits must not keep its
   * page alive, so only synchronous code reads it. If it is collected, the next call reads it again.
   */
  async #replay(history: EventHistory): Promise<void> {
    const { revision, path } = this.#cursor;
    const after = path === undefined ? revision : revision - 1;
    if (this.#isStopped) return;
    this.#aborter ??= new AbortController();
    try {
      const replay = await this.#cache.replay
        .readAfter(after, this.#aborter.signal)
        .then((page) => startReplay(page, this.#cursor));
      for (
        let step = this.#replayBatch(replay);
        step !== 'done';
        step = this.#replayBatch(replay)
      ) {
        if (step === 'page-lost') return;
        await step;
      }
      const { end } = replay;
      if (end <= after) return;
      this.#cursor = { revision: end };
      if (end >= history.startRevision) this.#position = history.positionAfter(end);
    } catch (error) {
      if (error instanceof UnreadableValue) throw error;
      // The revision was compacted or the store is unavailable, so the client must relist.
      throw tooOldVersion(revision, history.startRevision);
    }
  }

  /** Sends the next changes of a page. Returns a promise that the next batch must wait for. */
  #replayBatch(replay: Replay): Promise<void> | 'done' | 'page-lost' {
    if (this.isStopped || replay.index === replay.count) return 'done';
    const changes = replay.page.deref()?.changes;
    if (changes === undefined) return 'page-lost';
    const events: WatchFrameEvent[] = [];
    let readBytes = 0;
    let sentBytes = 0;
    let reserving: Promise<void> | undefined;
    for (let change = changes[replay.index]; change; change = changes[replay.index]) {
      const event = this.#eventFor(change);
      reserving = event && this.#reserve(change);
      if (reserving !== undefined) break;
      if (event !== undefined) events.push(event);
      replay.index += 1;
      this.#cursor = { revision: change.revision, path: change.path };
      readBytes += change.readBytes;
      sentBytes += event === undefined ? 0 : sparseBytesOf(event.object).length;
      if (sentBytes >= maxBatchBytes || readBytes >= maxBatchReadBytes) break;
    }
    const isFull = events.length > 0 && !this.#sink.send(events);
    return this.#waitAfterBatch(readBytes, isFull, reserving);
  }

  async #waitAfterBatch(
    readBytes: number,
    isFull: boolean,
    reserving: Promise<void> | undefined,
  ): Promise<void> {
    if (isFull) await this.#drained();
    await reserving;
    await yieldBeforeItem(readBytes);
  }

  #reserve({ sizeBytes }: Change): Promise<void> | undefined {
    if (sizeBytes <= maxUnreservedBytes) return undefined;
    this.#hasReservation = true;
    return this.#sink.reserve?.(sizeBytes);
  }

  /** Sends the changes and then `last`, respecting backpressure and the work budget. */
  async #sendChanges(
    changes: Iterable<Change>,
    ownership: 'own' | 'shared',
    last: readonly WatchFrameEvent[] = [],
  ): Promise<void> {
    let events: WatchFrameEvent[] = [];
    let bytes = 0;
    for (const change of changes) {
      const admitted = yieldBeforeItem(change.readBytes);
      if (admitted) await admitted;
      if (this.isStopped) return;
      const event = this.#eventFor(change);
      if (event === undefined) continue;
      const reserving = ownership === 'own' ? this.#reserve(change) : undefined;
      if (reserving) await reserving;
      events.push(event);
      bytes += sparseBytesOf(event.object).length;
      if (bytes < maxBatchBytes) continue;
      await this.#send(events);
      events = [];
      bytes = 0;
    }
    await this.#send([...events, ...last]);
  }

  async #send(events: readonly WatchFrameEvent[]): Promise<void> {
    if (this.isStopped || events.length === 0 || this.#sink.send(events)) return;
    await this.#drained();
  }

  async #drained(): Promise<void> {
    if (this.#sink.drained === undefined) this.end();
    else await this.#sink.drained();
  }

  #scheduleBookmarks(): void {
    const { bookmarks, timeoutMs = 0 } = this.options;
    if (!bookmarks) return;
    const { bookmarkSchedule } = this.#cache;
    if (timeoutMs > lastBookmarkBeforeMs)
      this.#lastBookmarkSecond = bookmarkSchedule.secondAfter(timeoutMs - lastBookmarkBeforeMs);
    this.#scheduleBookmarkAfter(bookmarkSchedule.currentSecond);
  }

  #scheduleBookmarkAfter(second: number): void {
    const periodic = second + bookmarkIntervalSeconds;
    this.#bookmarkSecond = Math.min(periodic, this.#lastBookmarkSecond ?? periodic);
    this.#cache.bookmarkSchedule.add(this.#bookmarkSecond, this);
  }

  /** Only sent while live, because a bookmark promises that all earlier events were sent. */
  #sendBookmark(): void {
    const { revision } = this.#cache;
    // A watch can start from a revision that this server has not reached, and must not move back.
    if (revision < this.#cursor.revision) return;
    if (this.#isLive) this.#sendLive(this.#cache.bookmark(revision, false), { revision });
  }
}

export const createErrorEvent = (status: object): WatchFrameEvent =>
  createWatchEvent('ERROR', { bytes: Buffer.from(JSON.stringify(status)) });

/** The scopes are those of WatcherIndex. */
function isInScope(path: string, { namespace, name }: WatchFilter, isNamespaced: boolean): boolean {
  if (!isNamespaced) return name === undefined || path === name;
  if (namespace === undefined) return true;
  return name === undefined ? path.startsWith(`${namespace}/`) : path === `${namespace}/${name}`;
}

/** A watcher's place in a page. */
interface Replay {
  readonly page: WeakRef<Page>;
  readonly end: number;
  readonly count: number;
  /** The index of the next change. */
  index: number;
}

/** The cursor can be in the middle of a revision, whose earlier changes were already sent. */
function startReplay(page: Page, { revision, path }: WatchCursor): Replay {
  const { changes, end } = page;
  const lastSent = changes.findLastIndex(
    (change) =>
      change.revision < revision ||
      (change.revision === revision && (path === undefined || change.path === path)),
  );
  return { page: new WeakRef(page), end, count: changes.length, index: lastSent + 1 };
}
