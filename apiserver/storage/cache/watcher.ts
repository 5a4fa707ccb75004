// Watcher: one open watch of one client. Live, it sends each change as it happens. While the client has enough, or has
// not had its initial events yet, it keeps nothing but its place: it goes on from there in the history of its kind, and
// in the store's when that one has moved on. So a client may be slow at the cost of one place, and misses nothing.
import { ApiError, gone, internalError } from '../../apimachinery/api-error.js';
import type { ReplayVisitor } from '../store-replay.js';
import type { Slices } from '../../../runtime/scheduler/work-budget.js';
import { UnreadableValue } from '../decryption-state.js';
import { frame, type Change, type History, type Seen } from './event-history.js';
import type { CacheEntry, Stop, WatchFrameEvent, WatchSink } from './watch-cache-types.js';
import type { Clock, Tracer } from '../../../store/index.js';

export interface WatchFilter {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  /** On labels and fields; absent: everything in the namespace or under the name. */
  readonly selects?: ((entry: CacheEntry) => boolean) | undefined;
}

export interface WatchOptions extends WatchFilter {
  readonly bookmarks: boolean;
  /** The server ends the watch after this long: a last bookmark goes out shortly before. */
  readonly timeoutMs?: number | undefined;
}

/** What a watcher needs from the cache it watches. */
export interface Watched {
  readonly clock: Clock;
  readonly trace: Tracer;
  /** Everything up to this revision is in the history, and has been offered to live watchers. */
  readonly revision: number;
  readonly history: History;
  /** Shared by all who look at many objects. */
  readonly slices: Slices;
  readonly isNamespaced: boolean;
  bookmark(revision: number, endsInitialEvents: boolean): WatchFrameEvent;
  /** Changes after a revision, from the store. */
  replay(after: number, signal: AbortSignal, visit: ReplayVisitor): Promise<void>;
  detach(watcher: Watcher): void;
}

/** Small events go out together. */
const batchBytesMax = 64 * 1024;
const bookmarkEveryMs = 60_000;
const lastBookmarkBeforeMs = 2_000;

export class Watcher {
  readonly options: WatchOptions;
  private readonly sink: WatchSink;
  private readonly cache: Watched;
  private readonly isInScope: (path: string) => boolean;
  private readonly aborter = new AbortController();
  private isLive = false;
  private seen: Seen = { revision: 0 };
  /** In the history, of the first change it has not looked at. Stands still while it is live. */
  private place = 0;
  private cancelTimers: Stop[] = [];

  constructor(cache: Watched, options: WatchOptions, sink: WatchSink) {
    this.cache = cache;
    this.options = options;
    this.sink = sink;
    this.isInScope = watcherScope(cache.isNamespaced, options);
  }

  /** Of its request, where it has one. */
  get id(): string | undefined {
    return this.sink.id;
  }

  get isStopped(): boolean {
    return this.aborter.signal.aborted;
  }

  /** Tells of everything after a revision. */
  beginAfter(revision: number): void {
    const { history } = this.cache;
    this.seen = { revision };
    this.place =
      revision < history.startRevision ? history.first - 1 : history.placeAfter(revision);
    this.armBookmarks();
    this.run(() => this.follow());
  }

  /** Tells of `state`, which is that of now, and then of what has happened since. */
  beginWith(state: Iterable<Change>, endBookmark: boolean): void {
    const { revision, history } = this.cache;
    this.seen = { revision };
    this.place = history.end;
    this.armBookmarks();
    this.run(async () => {
      await this.tell(state, endBookmark ? [this.cache.bookmark(revision, true)] : []);
      await this.follow();
    });
  }

  /** Who is not live comes to it in the history. */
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
    const { slices, history } = this.cache;
    const { selects } = this.options;
    // Thousands may watch one kind: who finds the turn full comes to the change in the history.
    const later = (): void => {
      this.fallBehind(history.beforeNewest, history.end - 1);
    };
    if (selects !== undefined && change.hasManyLabels && !slices.take(change.readBytes)) {
      later();
      return;
    }
    const event = change.frameFor(selects);
    if (event === undefined) return;
    if (slices.take(event.object.bytes.length)) this.sendLive(event, change);
    else later();
  }

  /** Ended by the server: the client hears of it. */
  end(): void {
    if (this.isStopped) return;
    this.stop();
    this.sink.end();
  }

  /** Ended by the client. */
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
      this.cache.trace.mark?.('answered', { id: this.id, code: failure.code, message });
    this.end();
  }

  private isSeen({ revision }: Change): boolean {
    const { seen } = this;
    return revision < seen.revision || (revision === seen.revision && seen.path === undefined);
  }

  private sendLive(event: WatchFrameEvent, seen: Seen): void {
    if (this.sink.send([event])) return;
    this.fallBehind(seen, this.cache.history.end, () => this.drained());
  }

  /** Goes on from a place in the history, after what it has `seen`. */
  private fallBehind({ revision, path }: Seen, place: number, first?: () => Promise<void>): void {
    this.isLive = false;
    this.seen = { revision, path };
    this.place = place;
    this.run(async () => {
      await first?.();
      await this.follow();
    });
  }

  /** Until it is live. */
  private async follow(): Promise<void> {
    const { history } = this.cache;
    while (!this.isStopped) {
      await this.tell(this.unseen(history));
      if (this.place < history.first) await this.replay(history);
      else if (this.place === history.end) {
        this.isLive = !this.isStopped;
        return;
      }
    }
  }

  private *unseen(history: History): Generator<Change> {
    for (;;) {
      const change = history.at(this.place);
      if (change === undefined) return;
      this.place += 1;
      if (this.isSeen(change)) continue;
      this.seen = { revision: change.revision, path: change.path };
      yield change;
    }
  }

  /** What the history has dropped, until it has the rest. */
  private async replay(history: History): Promise<void> {
    const { revision, path } = this.seen;
    const after = path === undefined ? revision : revision - 1;
    try {
      await this.cache.replay(after, this.aborter.signal, async (changes, reached) => {
        const isBegun = path !== undefined && reached === revision;
        const from = isBegun ? changes.findIndex((change) => change.path === path) + 1 : 0;
        await this.tell(changes.slice(from));
        if (this.isStopped) return 'stop';
        this.seen = { revision: reached };
        if (reached < history.startRevision) return 'go-on';
        this.place = history.placeAfter(reached);
        return 'stop';
      });
    } catch (error) {
      if (error instanceof UnreadableValue) throw error;
      // Compacted, or the store is gone: either way the client has to list again.
      throw gone(`too old resource version: ${revision} (${history.startRevision})`);
    }
  }

  /** At the pace of the client, and giving way to others; `last` comes after the changes. */
  private async tell(
    changes: Iterable<Change>,
    last: readonly WatchFrameEvent[] = [],
  ): Promise<void> {
    const { slices } = this.cache;
    let events: WatchFrameEvent[] = [];
    let bytes = 0;
    for (const change of changes) {
      while (!slices.take(change.readBytes)) await slices.next();
      if (this.isStopped) return;
      const event = this.isInScope(change.path) ? change.frameFor(this.options.selects) : undefined;
      if (event === undefined) continue;
      events.push(event);
      bytes += event.object.bytes.length;
      if (bytes < batchBytesMax) continue;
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

  /** It promises that everything before it was sent. */
  private sendBookmark(): void {
    const { revision } = this.cache;
    if (this.isLive) this.sendLive(this.cache.bookmark(revision, false), { revision });
  }
}

const errorFrame = (status: object): WatchFrameEvent =>
  frame('ERROR', { bytes: Buffer.from(JSON.stringify(status)) });

/** Which paths a filter is about, as WatcherIndex deals them out. */
function watcherScope(isNamespaced: boolean, filter: WatchFilter): (path: string) => boolean {
  const { namespace, name } = filter;
  if (!isNamespaced) return name === undefined ? () => true : (path) => path === name;
  if (namespace === undefined) return () => true;
  if (name !== undefined) return (path) => path === `${namespace}/${name}`;
  return (path) => path.startsWith(`${namespace}/`);
}
