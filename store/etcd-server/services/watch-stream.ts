// Serves one Watch call, which multiplexes many watches. Events are taken from the store only while
// the client keeps up. A slow client costs one bounded queue per watch, after which the watch falls
// back to reading history. Progress never overtakes an event, events of a watch are in order, and
// no event follows its cancellation.
//
// A response with more than `eventsPerStep` events is encoded in steps, one per event-loop
// iteration. A step encodes some of the events, and yields a message if that completes one.
import { setImmediate } from 'node:timers';
import type { Clock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../errors.ts';
import type { WatchBatch, WatchEvent } from '../../kv.ts';
import type { PollableWatch, MemberApi } from '../../member-api.ts';
import type { Call, StreamListener, ResponseStream } from '../handler-types.ts';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../messages.ts';
import type { EtcdMetrics } from '../metrics.ts';
import { responseHeader } from './headers.ts';
import { isCaughtUp, takePending, type WatchState } from './watch-state.ts';
import { eventsPerStep, type WatchMessages } from './watch-messages.ts';
import { toWatchQuery, validateWatchRequest } from './watch-requests.ts';
import { tryChargeEvent, yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import type { WatchBudget } from '../../../runtime/memory/watch-budget.ts';

export interface WatchOptions {
  readonly clock: Clock;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  readonly metrics: EtcdMetrics;
  readonly budget: WatchBudget;
  /** The interval of progress notifications to idle watches that requested them. */
  readonly progressIntervalMs: number;
  /** The maximum response size for a watch that allows fragments. */
  readonly maxRequestBytes: number;
}

export interface WatchContext extends WatchOptions {
  readonly node: MemberApi;
  readonly messages: WatchMessages;
}

/** The number of responses sent before yielding to the event loop. */
const maxResponsesPerIteration = 64;
const noId = -1n;
/** The estimated heap that a watch holds. */
const watchBytes = 3 * 1024;
/** A larger response needs a reservation. */
const maxUnreservedBytes = 128 * 1024;
/** The transport copies an encoded response, and the store may have queued the next one. */
const copiesPerResponse = 3;

export class WatchStream implements StreamListener<WatchRequest> {
  readonly #context: WatchContext;
  readonly #call: Call;
  readonly #out: ResponseStream<WatchResponse>;
  readonly #watches = new Map<bigint, WatchState>();
  /** Watches that may have pending events. */
  readonly #ready = new Set<WatchState>();
  #nextId = 0n;
  #isBlocked = false;
  /** True while the stream waits for the response budget. */
  #isReserving = false;
  /** The watch for which the stream has last reserved memory. */
  #reservedFor: WatchState | undefined;
  #isScheduled = false;
  #isClosed = false;
  #stopTimer: () => void = () => undefined;

  constructor(context: WatchContext, call: Call, out: ResponseStream<WatchResponse>) {
    this.#context = context;
    this.#call = call;
    this.#out = out;
    context.metrics.watchStreams++;
    this.#startTimer();
  }

  async message(request: WatchRequest): Promise<void> {
    if (request.create_request) await this.#create(request.create_request);
    else if (request.cancel_request) this.#cancel(request.cancel_request.watch_id);
    else if (request.progress_request) this.#sendProgress();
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
    this.#isClosed = true;
    this.#stopTimer();
    for (const state of this.#watches.values()) state.stop.abort();
    const { metrics } = this.#context;
    metrics.watches -= this.#watches.size;
    metrics.watchStreams--;
    if (this.#isBlocked) metrics.slowWatchStreams--;
    this.#watches.clear();
    this.#ready.clear();
  }

  async #create(request: WatchCreateRequest): Promise<void> {
    const cancelReason = validateWatchRequest(request, (id) => this.#watches.has(id));
    if (cancelReason !== undefined) {
      this.#rejectCreate(cancelReason);
      return;
    }
    const stop = new AbortController();
    let watch: PollableWatch;
    try {
      const caller = await this.#call.caller();
      if (this.#isClosed) return;
      if (this.#context.budget.isExhausted) throw new StoreError('too-many-requests');
      watch = this.#context.node.storeFor(caller).watch(toWatchQuery(request), stop.signal);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#rejectCreate(`rpc error: code = ${codeName(error)} desc = ${error.message}`);
      return;
    }
    const id = request.watch_id === 0n ? this.#freeId() : request.watch_id;
    this.#register({
      id,
      watch,
      stop,
      startRevision: request.start_revision,
      wantsProgress: request.progress_notify,
      mayFragment: request.fragment,
      // The `created` response counts, so the timer's next tick sends no progress notification.
      hasSent: true,
    });
  }

  #register(state: WatchState): void {
    this.#watches.set(state.id, state);
    this.#context.metrics.watches++;
    const budgeted = {
      sizeBytes: watchBytes,
      hasHttp2Stream: false,
      shed: () => {
        this.#finish(state, new StoreError('too-many-requests'));
      },
    };
    this.#context.budget.add(budgeted);
    state.stop.signal.addEventListener('abort', () => {
      this.#context.budget.delete(budgeted);
    });
    this.#send({ header: responseHeader(this.#context.node), watch_id: state.id, created: true });
    state.watch.onReady(() => {
      this.#ready.add(state);
      this.#schedule();
    });
    this.#ready.add(state);
    this.#schedule();
  }

  #rejectCreate(reason: string): void {
    const header = responseHeader(this.#context.node);
    this.#send({ header, watch_id: noId, created: true, canceled: true, cancel_reason: reason });
  }

  #freeId(): bigint {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #cancel(id: bigint): void {
    const state = this.#watches.get(id);
    if (!state) return;
    this.#unregister(state);
    this.#send({ header: responseHeader(this.#context.node), watch_id: id, canceled: true });
  }

  #unregister(state: WatchState): void {
    this.#watches.delete(state.id);
    this.#ready.delete(state);
    this.#context.metrics.watches--;
    state.stop.abort();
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
    let responses = 0;
    for (const state of this.#ready) {
      while (this.#canSend) {
        // The size of the response is not known yet, so this checks the event loop's shared budget
        // with 0 bytes. `#send` charges the bytes, unless the budget is used up by then.
        if (responses++ >= maxResponsesPerIteration || !tryChargeEvent(0)) {
          // Move the watch to the back, so that a long history does not starve the others.
          this.#ready.delete(state);
          this.#ready.add(state);
          this.#continueLater();
          return;
        }
        if (this.#sendNext(state)) {
          // One step of a large response uses up the iteration.
          if (state.remainingSteps) responses = maxResponsesPerIteration;
          continue;
        }
        this.#ready.delete(state);
        if (state === this.#reservedFor) this.#endReservationIfSynced(state);
        break;
      }
      if (!this.#canSend) return;
    }
  }

  get #canSend(): boolean {
    return !this.#isBlocked && !this.#isReserving && !this.#isClosed;
  }

  #continueLater(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const pump = (): void => {
      this.#isScheduled = false;
      this.#pump();
    };
    setImmediate(() => {
      const admitted = yieldBeforeItem();
      if (admitted) void admitted.then(pump);
      else pump();
    });
  }

  /** Returns false if the watch has no pending events or has ended. */
  #sendNext(state: WatchState): boolean {
    if (state.remainingSteps) {
      this.#runStep(state, state.remainingSteps);
      return true;
    }
    if (state.end) {
      this.#finish(state, state.end.error);
      return false;
    }
    const { batches, bytes, end } = takePending(state);
    if (end) state.end = end;
    else if (this.#postponeIfOverBudget(state, batches, bytes)) return true;
    const revision = batches.at(-1)?.revision;
    if (revision !== undefined)
      this.#sendEvents(
        state,
        revision,
        batches.flatMap((batch) => batch.events),
      );
    return revision !== undefined || end !== undefined;
  }

  /** A watch that waits for memory keeps only its position, and reads its events again later. */
  #postponeIfOverBudget(state: WatchState, [first]: readonly WatchBatch[], bytes: number): boolean {
    if (first === undefined || bytes <= maxUnreservedBytes) return false;
    this.#reservedFor = state;
    const reserving = this.#call.hold.reserveForStream(copiesPerResponse * bytes);
    if (reserving === undefined) return false;
    state.watch.rewind(first.revision);
    this.#isReserving = true;
    const resume = (): void => {
      this.#isReserving = false;
      this.#pump();
    };
    // The wait fails only if the call is over.
    reserving.then(resume, () => undefined);
    return true;
  }

  #endReservationIfSynced({ watch }: WatchState): void {
    if (watch.takenRevision === undefined) return;
    this.#reservedFor = undefined;
    this.#call.hold.endReservation();
  }

  #sendEvents(state: WatchState, revision: number, events: readonly WatchEvent[]): void {
    const { node, messages, metrics, maxRequestBytes } = this.#context;
    const { id, mayFragment } = state;
    const header = responseHeader(node, revision);
    state.hasSent = true;
    metrics.eventsSent += events.length;
    if (events.length > eventsPerStep)
      state.remainingSteps = messages.inSteps(
        header,
        id,
        events,
        mayFragment ? maxRequestBytes : undefined,
      );
    else if (mayFragment)
      for (const part of messages.fragments(header, id, events, maxRequestBytes)) this.#send(part);
    else this.#send(messages.response(header, id, events));
  }

  #runStep(state: WatchState, steps: Iterator<Buffer | undefined, undefined>): void {
    const { value, done } = steps.next();
    if (done) state.remainingSteps = undefined;
    else if (value) this.#send(value);
  }

  /** Handles a watch that the store has ended. */
  #finish(state: WatchState, error: unknown): void {
    this.#unregister(state);
    if (!(error instanceof StoreError) || error.code === 'stopped') {
      this.#out.end(error);
      return;
    }
    const header = responseHeader(this.#context.node, 0);
    const { id: watch_id } = state;
    if (error.code === 'compacted') {
      const compact_revision = error.compactRevision ?? 0;
      this.#send({ header, watch_id, canceled: true, compact_revision });
    } else this.#send({ header, watch_id, canceled: true, cancel_reason: error.message });
  }

  /** Responds only if every watch is synced. Otherwise the client must request progress again. */
  #sendProgress(): void {
    this.#pump();
    if (this.#isBlocked || this.#isClosed || this.#watches.size === 0) return;
    const header = responseHeader(this.#context.node);
    for (const state of this.#watches.values()) if (!isCaughtUp(state, header.revision)) return;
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
    for (const state of this.#watches.values()) {
      if (!state.wantsProgress || this.#isBlocked) continue;
      const header = responseHeader(this.#context.node);
      if (!state.hasSent && isCaughtUp(state, header.revision))
        this.#send({ header, watch_id: state.id });
      state.hasSent = false;
    }
  }

  #send(message: Parameters<ResponseStream<WatchResponse>['send']>[0]): void {
    // The result is ignored because an encoded message is always sent. Only `#pump` postpones work.
    if (Buffer.isBuffer(message)) tryChargeEvent(message.length);
    if (this.#out.send(message) || this.#isBlocked || this.#isClosed) return;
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
