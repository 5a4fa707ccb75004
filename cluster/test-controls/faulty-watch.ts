// Sits between a watch and its response, before events are encoded, and applies watch faults.
// Events are delayed, or cut off at the end of the stream, but never reordered or skipped.
import { sleep, systemClock } from '../../runtime/time/clock.ts';
import { gone } from '../../apiserver/apimachinery/api-error.ts';
import { readBoolean } from '../../apiserver/rest/query-options.ts';
import { createWatchEvent } from '../../apiserver/storage/cache/event-history.ts';
import type {
  WatchFrameEvent,
  WatchSink,
} from '../../apiserver/storage/cache/watch-cache-types.ts';
import type { Fault } from './fault.ts';
import type { LoggedRequest, MutableRecord } from './request-log.ts';

/** Beyond this, the watch cache keeps only a position, as it does for a slow client. */
const maxQueuedBatches = 10_000;

/** The shortest wait before a lag clock is read again. */
const minRecheckMs = 25;
/** Events that were sent at different times stay that far apart, up to this limit. */
const maxKeptGapMs = 100;

/** Returns a time in milliseconds that may pass more slowly than real time, but never stops for good. */
export type LagClock = () => number;

interface Batch {
  /** Undefined for the end of the stream. */
  readonly events: readonly WatchFrameEvent[] | undefined;
  readonly sentAtMs: number;
  /** The same moment on the lag clock, if there is one. */
  readonly lagClockAtMs: number | undefined;
}

export class FaultyWatch implements WatchSink {
  readonly id: string;
  readonly record: MutableRecord;
  readonly connection: object | undefined;
  readonly #sink: WatchSink;
  /** The faults that delay events, each with the function that ends its hold. */
  readonly #delays = new Map<Fault, () => void>();
  readonly #onLateEvents: LoggedRequest['onLateEvents'];
  readonly #readLagClock: () => number | undefined;
  #queue: Batch[] = [];
  #lastDelivery = { sentAtMs: -Infinity, atMs: -Infinity };
  /** Set while the queue is being delivered. New events must then be queued, to keep their order. */
  #delivering: Promise<void> | undefined;
  /** Interrupts the wait for the next batch, after a release or a stop. */
  #sleeping: AbortController | undefined;
  #isStopped = false;
  /** True until a streaming list has sent its initial events, during which it cannot expire. */
  #isListing: boolean;
  /** Carries out an expiry that was injected while the initial events were being sent. */
  #afterListing: (() => void) | undefined;

  constructor(
    sink: WatchSink,
    { request: { query }, record, context, onLateEvents }: LoggedRequest,
    readLagClock: () => number | undefined,
  ) {
    this.#readLagClock = readLagClock;
    this.#onLateEvents = onLateEvents;
    this.id = context.auditId;
    this.record = record;
    this.connection = sink.connection;
    this.#sink = sink;
    this.#isListing = ['sendInitialEvents', 'allowWatchBookmarks'].every((name) =>
      readBoolean(query, name),
    );
  }

  /** Whether events will arrive without a release. */
  get hasLateEvents(): boolean {
    return this.#queue.length > 0 && this.#lagMs < Infinity;
  }

  /** The longest delay of the faults. It is Infinity for a stall, which only a release ends. */
  get #lagMs(): number {
    const lags = [...this.#delays.keys()].map(({ action }) =>
      action.type === 'watch-lag' ? action.ms : Infinity,
    );
    return Math.max(0, ...lags);
  }

  affect(fault: Fault): void {
    const { type } = fault.action;
    if (type === 'watch-close') this.#close([]);
    else if (type === 'watch-expiry') this.#expire(fault.revision);
    else {
      const endHold = fault.onRelease(() => {
        this.#delays.delete(fault);
        this.#sleeping?.abort();
      });
      this.#delays.set(fault, endHold);
    }
  }

  #expire(oldestRevision: number): void {
    const revision = Number(this.record.resourceVersion ?? '') || oldestRevision;
    const error = gone(
      `too old resource version: ${revision} (${Math.max(revision, oldestRevision) + 1})`,
    );
    const bytes = Buffer.from(JSON.stringify(error.toStatus()));
    const close = (): void => {
      this.#close([createWatchEvent('ERROR', { bytes })]);
    };
    if (this.#isListing) this.#afterListing = close;
    else close();
  }

  #close(lastEvents: readonly WatchFrameEvent[]): void {
    if (this.#isStopped) return;
    this.stop();
    if (lastEvents.length > 0) this.#sink.send(lastEvents);
    this.#sink.end();
  }

  /** Drops the undelivered events, which the client gets when it resumes. */
  stop(): void {
    this.#isStopped = true;
    this.#queue = [];
    for (const endHold of this.#delays.values()) endHold();
    this.#sleeping?.abort();
  }

  send(events: readonly WatchFrameEvent[]): boolean {
    if (this.#isStopped) return false;
    if (this.#delays.size === 0 && this.#delivering === undefined) return this.#forward(events);
    this.#enqueue(events);
    return this.#queue.length < maxQueuedBatches;
  }

  end(): void {
    if (this.#delivering === undefined) this.#close([]);
    else this.#enqueue(undefined);
  }

  reserve(bytes: number): Promise<void> | undefined {
    return this.#sink.reserve?.(bytes);
  }

  endReservation(): void {
    this.#sink.endReservation?.();
  }

  async drained(): Promise<void> {
    await (this.#delivering ?? this.#sink.drained?.());
  }

  #enqueue(events: Batch['events']): void {
    this.#queue.push({
      events,
      sentAtMs: systemClock.monotonic(),
      lagClockAtMs: this.#readLagClock(),
    });
    this.#delivering ??= this.#deliver();
  }

  #forward(events: readonly WatchFrameEvent[]): boolean {
    const hasCapacity = this.#sink.send(events);
    if (this.#isListing && events.some(({ endsInitialEvents }) => endsInitialEvents)) {
      this.#isListing = false;
      // Large events are still being encoded if the sink has no capacity.
      if (this.#afterListing) void this.#sink.drained?.().then(this.#afterListing);
    }
    return hasCapacity;
  }

  /** Returns the real time after which to look at the batch again, or at most 0 if it is due. */
  #waitMsOf({ sentAtMs, lagClockAtMs }: Batch): number {
    const [nowMs, lagMs] = [systemClock.monotonic(), this.#lagMs];
    const realWaitMs = sentAtMs + lagMs - nowMs;
    if (realWaitMs > 0 || lagClockAtMs === undefined || lagMs === 0) return realWaitMs;
    const missingMs = lagClockAtMs + lagMs - (this.#readLagClock() ?? Infinity);
    if (missingMs > 0) return Math.max(missingMs, minRecheckMs);
    // The lag clock may have stood still between two events, which must not arrive together.
    const gapMs = Math.min(sentAtMs - this.#lastDelivery.sentAtMs, maxKeptGapMs);
    return this.#lastDelivery.atMs + gapMs - nowMs;
  }

  async #deliver(): Promise<void> {
    // This await also lets `#enqueue` set `#delivering` before the last line can clear it.
    await this.#sink.drained?.();
    for (let [batch] = this.#queue; batch !== undefined; [batch] = this.#queue) {
      const waitMs = this.#waitMsOf(batch);
      if (waitMs > 0) {
        this.#sleeping = new AbortController();
        await sleep(systemClock, waitMs, this.#sleeping.signal);
        continue;
      }
      this.#queue.shift();
      this.#lastDelivery = { sentAtMs: batch.sentAtMs, atMs: systemClock.monotonic() };
      if (batch.events === undefined) this.#close([]);
      else {
        this.#onLateEvents(batch.events);
        if (!this.#forward(batch.events)) await this.#sink.drained?.();
      }
    }
    this.#delivering = undefined;
  }
}
