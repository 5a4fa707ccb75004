// Serves one Watch call, which multiplexes many watches. Events are taken from the store only while
// the client keeps up. A slow client costs one bounded queue per watch, after which the watch falls
// back to reading history. Progress never overtakes an event, events of a watch are in order, and
// no event follows its cancellation.
import { setImmediate } from 'node:timers';
import type { Clock } from '../../../runtime/clock.js';
import { StoreError } from '../../errors.js';
import type { WatchEvent } from '../../kv.js';
import type { NodeWatch, StoreNode } from '../../member-api.js';
import type { Call, Incoming, Outgoing } from '../handler-types.js';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../messages.js';
import type { EtcdMetrics } from '../metrics.js';
import { headerOf } from './headers.js';
import { isCaughtUp, takeFrom, type Followed } from './watch-state.js';
import { eventsPerStep, type WatchMessages } from './watch-messages.js';
import type { SharedTurn } from './send-budget.js';
import { queryOf, refusalOf } from './watch-requests.js';

export interface WatchOptions {
  readonly clock: Clock;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  readonly metrics: EtcdMetrics;
  /** The interval of progress notifications to idle watches that requested them. */
  readonly progressIntervalMs: number;
  /** The maximum response size for a watch that allows fragments. */
  readonly maxRequestBytes: number;
}

/** The state that all watch streams share. */
export interface WatchContext extends WatchOptions {
  readonly node: StoreNode;
  readonly messages: WatchMessages;
  readonly turn: SharedTurn;
}

/** The number of responses sent before yielding to the event loop. */
const answersPerTurn = 64;
const noId = -1n;
export class WatchStream implements Incoming<WatchRequest> {
  readonly #context: WatchContext;
  readonly #call: Call;
  readonly #out: Outgoing<WatchResponse>;
  readonly #watches = new Map<bigint, Followed>();
  /** Watches that may have pending events. */
  readonly #ready = new Set<Followed>();
  #nextId = 0n;
  #isBlocked = false;
  #isScheduled = false;
  #isOver = false;
  #stopTimer: () => void = () => undefined;

  constructor(context: WatchContext, call: Call, out: Outgoing<WatchResponse>) {
    this.#context = context;
    this.#call = call;
    this.#out = out;
    context.metrics.watchStreams++;
    this.#startTimer();
  }

  async message(request: WatchRequest): Promise<void> {
    if (request.create_request) await this.#create(request.create_request);
    else if (request.cancel_request) this.#cancel(request.cancel_request.watch_id);
    else if (request.progress_request) this.#tellProgress();
  }

  /** As in etcd, watches continue after the client half-closes the stream. */
  halfClosed(): void {
    return;
  }

  drained(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    this.#context.metrics.slowWatchStreams--;
    this.#pump();
  }

  closed(): void {
    this.#isOver = true;
    this.#stopTimer();
    for (const followed of this.#watches.values()) followed.stop.abort();
    const { metrics } = this.#context;
    metrics.watches -= this.#watches.size;
    metrics.watchStreams--;
    if (this.#isBlocked) metrics.slowWatchStreams--;
    this.#watches.clear();
    this.#ready.clear();
  }

  async #create(request: WatchCreateRequest): Promise<void> {
    const refusal = refusalOf(request, (id) => this.#watches.has(id));
    if (refusal !== undefined) {
      this.#refuse(refusal);
      return;
    }
    const stop = new AbortController();
    let watch: NodeWatch;
    try {
      const caller = await this.#call.caller();
      if (this.#isOver) return;
      watch = this.#context.node.storeFor(caller).watch(queryOf(request), stop.signal);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#refuse(`rpc error: code = ${codeName(error)} desc = ${error.message}`);
      return;
    }
    const id = request.watch_id === 0n ? this.#freeId() : request.watch_id;
    this.#follow({
      id,
      watch,
      stop,
      startRevision: request.start_revision,
      wantsProgress: request.progress_notify,
      mayFragment: request.fragment,
      hasSent: true,
    });
  }

  #follow(followed: Followed): void {
    this.#watches.set(followed.id, followed);
    this.#context.metrics.watches++;
    this.#send({ header: headerOf(this.#context.node), watch_id: followed.id, created: true });
    followed.watch.onReady(() => {
      this.#ready.add(followed);
      this.#schedule();
    });
    this.#ready.add(followed);
    this.#schedule();
  }

  #refuse(reason: string): void {
    const header = headerOf(this.#context.node);
    this.#send({ header, watch_id: noId, created: true, canceled: true, cancel_reason: reason });
  }

  #freeId(): bigint {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #cancel(id: bigint): void {
    const followed = this.#watches.get(id);
    if (!followed) return;
    this.#forget(followed);
    this.#send({ header: headerOf(this.#context.node), watch_id: id, canceled: true });
  }

  #forget(followed: Followed): void {
    this.#watches.delete(followed.id);
    this.#ready.delete(followed);
    this.#context.metrics.watches--;
    followed.stop.abort();
  }

  /** Defers sending to a microtask, so that a burst of revisions is sent together. */
  #schedule(): void {
    if (this.#isScheduled || this.#isBlocked) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => {
      this.#isScheduled = false;
      this.#pump();
    });
  }

  /** Sends pending events until the stream blocks or this iteration's budget is used up. */
  #pump(): void {
    let answers = 0;
    for (const followed of this.#ready) {
      while (!this.#isBlocked && !this.#isOver) {
        if (answers++ >= answersPerTurn || this.#context.turn.isFull) {
          // Move the watch to the back, so that a long history does not starve the others.
          this.#ready.delete(followed);
          this.#ready.add(followed);
          this.#continueLater();
          return;
        }
        if (this.#sendNext(followed)) {
          // One step of a large response uses up the iteration.
          if (followed.rest) answers = answersPerTurn;
          continue;
        }
        this.#ready.delete(followed);
        break;
      }
      if (this.#isBlocked || this.#isOver) return;
    }
  }

  #continueLater(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#pump();
    });
  }

  /** Returns false if the watch has no pending events or has ended. */
  #sendNext(followed: Followed): boolean {
    if (followed.rest) {
      this.#sendRest(followed, followed.rest);
      return true;
    }
    if (followed.end) {
      this.#finish(followed, followed.end.error);
      return false;
    }
    const { batches, end } = takeFrom(followed);
    if (end) followed.end = end;
    const revision = batches.at(-1)?.revision;
    if (revision !== undefined)
      this.#sendEvents(
        followed,
        revision,
        batches.flatMap((batch) => batch.events),
      );
    return revision !== undefined || end !== undefined;
  }

  #sendEvents(followed: Followed, revision: number, events: readonly WatchEvent[]): void {
    const { node, messages, metrics, maxRequestBytes } = this.#context;
    const { id, mayFragment } = followed;
    const header = headerOf(node, revision);
    followed.hasSent = true;
    metrics.eventsSent += events.length;
    if (events.length > eventsPerStep)
      followed.rest = messages.inSteps(
        header,
        id,
        events,
        mayFragment ? maxRequestBytes : undefined,
      );
    else if (mayFragment)
      for (const part of messages.fragments(header, id, events, maxRequestBytes)) this.#send(part);
    else this.#send(messages.answer(header, id, events));
  }

  #sendRest(followed: Followed, rest: Iterator<Buffer | undefined, undefined>): void {
    const { value, done } = rest.next();
    if (done) followed.rest = undefined;
    else if (value) this.#send(value);
  }

  /** Handles a watch that the store has ended. */
  #finish(followed: Followed, error: unknown): void {
    this.#forget(followed);
    if (!(error instanceof StoreError) || error.code === 'stopped') {
      this.#out.end(error);
      return;
    }
    const header = headerOf(this.#context.node, 0);
    const { id: watch_id } = followed;
    if (error.code === 'compacted') {
      const compact_revision = error.compactRevision ?? 0;
      this.#send({ header, watch_id, canceled: true, compact_revision });
    } else this.#send({ header, watch_id, canceled: true, cancel_reason: error.message });
  }

  /** Responds only if every watch is synced. Otherwise the client must request progress again. */
  #tellProgress(): void {
    this.#pump();
    if (this.#isBlocked || this.#isOver || this.#watches.size === 0) return;
    const header = headerOf(this.#context.node);
    for (const followed of this.#watches.values())
      if (!isCaughtUp(followed, header.revision)) return;
    this.#send({ header, watch_id: noId });
  }

  #startTimer(): void {
    const { clock, random, progressIntervalMs } = this.#context;
    // Jitter keeps streams that were opened together from notifying at the same time.
    const delayMs = progressIntervalMs * (1 + random() / 10);
    this.#stopTimer = clock.after(delayMs, () => {
      this.#notify();
      this.#startTimer();
    });
  }

  #notify(): void {
    for (const followed of this.#watches.values()) {
      if (!followed.wantsProgress || this.#isBlocked) continue;
      const header = headerOf(this.#context.node);
      if (!followed.hasSent && isCaughtUp(followed, header.revision))
        this.#send({ header, watch_id: followed.id });
      followed.hasSent = false;
    }
  }

  #send(message: Parameters<Outgoing<WatchResponse>['send']>[0]): void {
    if (Buffer.isBuffer(message)) this.#context.turn.use(message.length);
    if (this.#out.send(message) || this.#isBlocked || this.#isOver) return;
    this.#isBlocked = true;
    this.#context.metrics.slowWatchStreams++;
  }
}

const codeNames: Readonly<Record<number, string>> = {
  3: 'InvalidArgument',
  7: 'PermissionDenied',
  16: 'Unauthenticated',
};

function codeName({ grpcStatus }: StoreError): string {
  return codeNames[grpcStatus] ?? 'Unknown';
}
