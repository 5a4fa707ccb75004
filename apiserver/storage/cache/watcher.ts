// One client's watch. While live, it sends each change as it happens. Under backpressure or during
// the initial events, it keeps only a position and catches up from the event history, or from the
// store once that history is evicted. A slow client thus needs no buffer and misses nothing.
import { ApiError, gone, internalError } from '../../apimachinery/api-error.js';
import type { ReplayVisitor } from '../store-replay.js';
import { UnreadableValue } from '../decryption-state.js';
import { frame, type Change, type EventHistory, type WatchCursor } from './event-history.js';
import type { CacheEntry, Stop, WatchFrameEvent, WatchSink } from './watch-cache-types.js';
import type { Clock } from '../../../runtime/clock.js';
import type { Tracer } from '../../../store/index.js';
import { tryChargeEvent, yieldBeforeItem } from '../../../runtime/scheduler/yield.js';

export interface WatchFilter {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  /** The label and field selector. If unset, every object in scope matches. */
  readonly selects?: ((entry: CacheEntry) => boolean) | undefined;
}

export interface WatchOptions extends WatchFilter {
  readonly bookmarks: boolean;
  /** The server ends the watch after this long: a last bookmark goes out shortly before. */
  readonly timeoutMs?: number | undefined;
}

/** The parts of the watch cache that a watcher uses. */
export interface WatcherSource {
  readonly clock: Clock;
  readonly trace: Tracer;
  /** Everything up to this revision is in the history, and has been offered to live watchers. */
  readonly revision: number;
  readonly history: EventHistory;
  readonly isNamespaced: boolean;
  bookmark(revision: number, endsInitialEvents: boolean): WatchFrameEvent;
  /** Changes after a revision, from the store. */
  replay(after: number, signal: AbortSignal, visit: ReplayVisitor): Promise<void>;
  detach(watcher: Watcher): void;
}

/** Small events go out together. */
const maxBatchBytes = 64 * 1024;
const bookmarkEveryMs = 60_000;
const lastBookmarkBeforeMs = 2_000;

export class Watcher {
  readonly options: WatchOptions;
  private readonly sink: WatchSink;
  private readonly cache: WatcherSource;
  private readonly isInScope: (path: string) => boolean;
  private readonly aborter = new AbortController();
  private isLive = false;
  private seen: WatchCursor = { revision: 0 };
  /** The history position of the next change to process. It is not updated while live. */
  private position = 0;
  private cancelTimers: Stop[] = [];

  constructor(cache: WatcherSource, options: WatchOptions, sink: WatchSink) {
    this.cache = cache;
    this.options = options;
    this.sink = sink;
    this.isInScope = watcherScope(cache.isNamespaced, options);
  }

  /** The request ID, if any. */
  get id(): string | undefined {
    return this.sink.id;
  }

  get isStopped(): boolean {
    return this.aborter.signal.aborted;
  }

  /** Starts sending the changes after a revision. */
  beginAfter(revision: number): void {
    const { history } = this.cache;
    this.seen = { revision };
    this.position =
      revision < history.startRevision ? history.first - 1 : history.positionAfter(revision);
    this.armBookmarks();
    this.run(() => this.catchUp());
  }

  /** Sends `state`, which must be current, followed by later changes. */
  beginWith(state: Iterable<Change>, endBookmark: boolean): void {
    const { revision, history } = this.cache;
    this.seen = { revision };
    this.position = history.end;
    this.armBookmarks();
    this.run(async () => {
      await this.sendChanges(state, endBookmark ? [this.cache.bookmark(revision, true)] : []);
      await this.catchUp();
    });
  }

  /** A watcher that is not live reads the change from the history later. */
  offer(change: Change): void {
    if (!this.isLive || this.isSeen(change)) return;
    try {
      this.offerLive(change);
    } catch (error) {
      if (!(error instanceof UnreadableValue)) throw error;
      this.fail(error);
    }
  }

  private offerLive(change: Change): void {
    const { history } = this.cache;
    const { selects } = this.options;
    // A kind may have thousands of watchers. Once the work budget is spent, catch up from the
    // history.
    const deferChange = (): void => {
      this.fallBehind(history.beforeNewest, history.end - 1);
    };
    if (selects !== undefined && change.hasManyLabels && !tryChargeEvent(change.readBytes)) {
      deferChange();
      return;
    }
    const event = change.frameFor(selects);
    if (event === undefined) return;
    if (tryChargeEvent(event.object.bytes.length)) this.sendLive(event, change);
    else deferChange();
  }

  /** Ends the watch from the server side and notifies the client. */
  end(): void {
    if (this.isStopped) return;
    this.stop();
    this.sink.end();
  }

  /** Ends the watch without notifying the client. */
  stop(): void {
    if (this.isStopped) return;
    this.isLive = false;
    this.aborter.abort();
    for (const cancel of this.cancelTimers) cancel();
    this.cache.detach(this);
  }

  private run(work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      this.fail(error);
    });
  }

  /** Ends the watch with an ERROR event. */
  private fail(error: unknown): void {
    if (this.isStopped) return;
    const { message } = error instanceof Error ? error : { message: String(error) };
    const failure = error instanceof ApiError ? error : internalError(message, error);
    this.sink.send([errorFrame(failure.toStatus())]);
    if (this.id !== undefined)
      this.cache.trace.mark?.('responded', { id: this.id, code: failure.code, message });
    this.end();
  }

  private isSeen({ revision }: Change): boolean {
    const { seen } = this;
    return revision < seen.revision || (revision === seen.revision && seen.path === undefined);
  }

  private sendLive(event: WatchFrameEvent, seen: WatchCursor): void {
    if (this.sink.send([event])) return;
    this.fallBehind(seen, this.cache.history.end, () => this.drained());
  }

  /** Leaves live mode and catches up from a position in the history. */
  private fallBehind(
    { revision, path }: WatchCursor,
    position: number,
    first?: () => Promise<void>,
  ): void {
    this.isLive = false;
    this.seen = { revision, path };
    this.position = position;
    this.run(async () => {
      await first?.();
      await this.catchUp();
    });
  }

  /** Catches up until the watcher is live. */
  private async catchUp(): Promise<void> {
    const { history } = this.cache;
    while (!this.isStopped) {
      await this.sendChanges(this.unseen(history));
      if (this.position < history.first) await this.replay(history);
      else if (this.position === history.end) {
        this.isLive = !this.isStopped;
        return;
      }
    }
  }

  private *unseen(history: EventHistory): Generator<Change> {
    for (;;) {
      const change = history.at(this.position);
      if (change === undefined) return;
      this.position += 1;
      if (this.isSeen(change)) continue;
      this.seen = { revision: change.revision, path: change.path };
      yield change;
    }
  }

  /** Replays evicted changes from the store until the history covers the rest. */
  private async replay(history: EventHistory): Promise<void> {
    const { revision, path } = this.seen;
    const after = path === undefined ? revision : revision - 1;
    try {
      await this.cache.replay(after, this.aborter.signal, async (changes, reached) => {
        const isBegun = path !== undefined && reached === revision;
        const from = isBegun ? changes.findIndex((change) => change.path === path) + 1 : 0;
        await this.sendChanges(changes.slice(from));
        if (this.isStopped) return 'stop';
        this.seen = { revision: reached };
        if (reached < history.startRevision) return 'go-on';
        this.position = history.positionAfter(reached);
        return 'stop';
      });
    } catch (error) {
      if (error instanceof UnreadableValue) throw error;
      // The revision was compacted or the store is unavailable, so the client must relist.
      throw gone(`too old resource version: ${revision} (${history.startRevision})`);
    }
  }

  /** Sends the changes and then `last`, respecting backpressure and the work budget. */
  private async sendChanges(
    changes: Iterable<Change>,
    last: readonly WatchFrameEvent[] = [],
  ): Promise<void> {
    let events: WatchFrameEvent[] = [];
    let bytes = 0;
    for (const change of changes) {
      const admitted = yieldBeforeItem(change.readBytes);
      if (admitted) await admitted;
      if (this.isStopped) return;
      const event = this.isInScope(change.path) ? change.frameFor(this.options.selects) : undefined;
      if (event === undefined) continue;
      events.push(event);
      bytes += event.object.bytes.length;
      if (bytes < maxBatchBytes) continue;
      await this.send(events);
      events = [];
      bytes = 0;
    }
    await this.send([...events, ...last]);
  }

  private async send(events: readonly WatchFrameEvent[]): Promise<void> {
    if (this.isStopped || events.length === 0 || this.sink.send(events)) return;
    await this.drained();
  }

  private async drained(): Promise<void> {
    if (this.sink.drained === undefined) this.end();
    else await this.sink.drained();
  }

  private armBookmarks(): void {
    if (!this.options.bookmarks) return;
    const { clock } = this.cache;
    const repeat = (): void => {
      const cancel = clock.after(bookmarkEveryMs, () => {
        this.sendBookmark();
        if (!this.isStopped) repeat();
      });
      this.cancelTimers[0] = cancel;
    };
    repeat();
    const { timeoutMs } = this.options;
    if (timeoutMs !== undefined && timeoutMs > lastBookmarkBeforeMs) {
      this.cancelTimers[1] = clock.after(timeoutMs - lastBookmarkBeforeMs, () => {
        this.sendBookmark();
      });
    }
  }

  /** Only sent while live, because a bookmark promises that all earlier events were sent. */
  private sendBookmark(): void {
    const { revision } = this.cache;
    if (this.isLive) this.sendLive(this.cache.bookmark(revision, false), { revision });
  }
}

const errorFrame = (status: object): WatchFrameEvent =>
  frame('ERROR', { bytes: Buffer.from(JSON.stringify(status)) });

/** Returns a predicate for the paths in a filter's scope, matching WatcherIndex. */
function watcherScope(isNamespaced: boolean, filter: WatchFilter): (path: string) => boolean {
  const { namespace, name } = filter;
  if (!isNamespaced) return name === undefined ? () => true : (path) => path === name;
  if (namespace === undefined) return () => true;
  if (name !== undefined) return (path) => path === `${namespace}/${name}`;
  return (path) => path.startsWith(`${namespace}/`);
}
