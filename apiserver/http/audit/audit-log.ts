// Writes audit events to a stream, and tells a response when it may leave. While the stream is
// stalled or too many events wait for it, audited requests are refused before they have any effect,
// so every event of an accepted request can be queued.
import type { Writable } from 'node:stream';
import type { Clock } from '../../../runtime/time/clock.ts';
import { tooManyRequests } from '../../apimachinery/api-error.ts';
import type { AuditPolicy } from './policy.ts';

const maxQueueBytes = 16 * 1024 * 1024;
/** The space beyond the limit for the events of requests that are never refused. */
const reserveBytes = 4 * 1024 * 1024;
/**
 * Above this backlog, events omit large objects. Otherwise a client could read a few large objects
 * at once to get the requests of others refused.
 */
const backlogThresholdBytes = maxQueueBytes / 2;
const maxObjectCharsUnderLoad = 8 * 1024;

/** The log is stalled once events have waited for this long, and none has been written. */
const maxStallMs = 5_000;

export type FlushResult = 'written' | 'stalled';

interface Waiter {
  /** The number of events that must have been written. */
  readonly count: number;
  readonly resolve: (result: FlushResult) => void;
}

export class AuditLog {
  readonly policy: AuditPolicy;
  /** The number of events that were lost. */
  dropped = 0;
  /** The number of requests that were refused. */
  rejected = 0;
  onRejected: () => void = () => undefined;
  readonly #sink: Writable;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #clock: Clock;
  /** In the order of `count`. */
  readonly #waiters: Waiter[] = [];
  #queuedCount = 0;
  #writtenCount = 0;
  /** When an event was last written, or was queued while no other waited. */
  #progressAtMs = 0;
  #isStalled = false;
  #cancelStallCheck: (() => void) | undefined;
  #lastStampMs = 0;
  #sequence = 0;

  constructor(sink: Writable, policy: AuditPolicy, clock: Clock) {
    this.#sink = sink;
    this.#clock = clock;
    this.policy = policy;
    sink.on('error', () => {
      this.dropped++;
    });
  }

  /**
   * The number of characters of request and response objects that an event may currently include.
   */
  get maxObjectChars(): number {
    return this.#sink.writableLength > backlogThresholdBytes ? maxObjectCharsUnderLoad : Infinity;
  }

  /**
   * Formats a timestamp. Readers sort events by it and the clock has millisecond resolution, so the
   * microseconds number the events within a millisecond.
   */
  stamp(nowMs: number): string {
    const ms = Math.floor(nowMs);
    this.#sequence = ms === this.#lastStampMs ? Math.min(this.#sequence + 1, 999) : 0;
    this.#lastStampMs = ms;
    const micros = String(this.#sequence).padStart(3, '0');
    return new Date(ms).toISOString().replace('Z', `${micros}Z`);
  }

  /**
   * Accepts a request, whose events may then be written.
   * @throws ApiError 429 while the log is stalled or the queue is full.
   */
  admit(): void {
    if (!this.#isStalled && this.#hasSpace(maxQueueBytes)) return;
    this.rejected++;
    this.onRejected();
    throw tooManyRequests('the audit log is stalled, so the request cannot be recorded', 1);
  }

  /** Queues an event of an accepted request. The limits on concurrent requests bound these. */
  write(line: string): void {
    if (!this.#sink.writable) {
      this.dropped++;
      return;
    }
    if (this.#writtenCount === this.#queuedCount) this.#progressAtMs = this.#clock.monotonic();
    this.#queuedCount++;
    this.#sink.write(line, this.#onWritten);
  }

  /** Resolves when the events that are queued now have been written, or the log is stalled. */
  flush(): Promise<FlushResult> {
    if (this.#writtenCount === this.#queuedCount) return Promise.resolve('written');
    if (this.#cancelStallCheck === undefined) this.#checkStall();
    if (this.#isStalled) return Promise.resolve('stalled');
    return new Promise((resolve) => this.#waiters.push({ count: this.#queuedCount, resolve }));
  }

  readonly #onWritten = (error: Error | null | undefined): void => {
    if (error) {
      this.#stall();
      return;
    }
    this.#writtenCount++;
    this.#progressAtMs = this.#clock.monotonic();
    this.#isStalled = false;
    while (this.#waiters[0]?.count === this.#writtenCount)
      this.#waiters.shift()?.resolve('written');
  };

  /** All responses share one timer, which is not reset for each of them. */
  readonly #checkStall = (): void => {
    this.#cancelStallCheck = undefined;
    if (this.#writtenCount === this.#queuedCount) return;
    const remainingMs = this.#progressAtMs + maxStallMs - this.#clock.monotonic();
    if (remainingMs > 0) this.#cancelStallCheck = this.#clock.after(remainingMs, this.#checkStall);
    else this.#stall();
  };

  #stall(): void {
    this.#isStalled = true;
    for (const { resolve } of this.#waiters.splice(0)) resolve('stalled');
  }

  /** Queues an event of a request that bypasses `admit`, or drops it if the reserve is used up. */
  writeIfPossible(line: string): void {
    if (this.#hasSpace(maxQueueBytes + reserveBytes)) this.write(line);
    else this.dropped++;
  }

  #hasSpace(maxBytes: number): boolean {
    return this.#sink.writable && this.#sink.writableLength <= maxBytes;
  }

  /** Tracks work that ends by writing an event and that no listener waits for at shutdown. */
  async track<T>(work: Promise<T>): Promise<T> {
    this.#pending.add(work);
    try {
      return await work;
    } finally {
      this.#pending.delete(work);
    }
  }

  /** Resolves when all currently tracked work has settled. */
  settled(): Promise<unknown> {
    return Promise.allSettled(this.#pending);
  }

  close(): Promise<void> {
    this.#cancelStallCheck?.();
    this.#stall();
    return new Promise((resolve) => {
      if (this.#sink.destroyed) resolve();
      else this.#sink.end(resolve);
    });
  }
}
