// Writes audit events to a stream. While too many wait for it, audited requests are refused before
// they have any effect, so every event of an accepted request can be queued.
import type { Writable } from 'node:stream';
import { tooManyRequests } from '../../apimachinery/api-error.js';
import type { AuditPolicy } from './policy.js';

const maxQueueBytes = 16 * 1024 * 1024;
/** The space beyond the limit for the events of requests that are never refused. */
const reserveBytes = 4 * 1024 * 1024;
/**
 * Above this backlog, events omit large objects. Otherwise a client could read a few large objects
 * at once to get the requests of others refused.
 */
const backlogThresholdBytes = maxQueueBytes / 2;
const maxObjectCharsUnderLoad = 8 * 1024;

export class AuditLog {
  readonly policy: AuditPolicy;
  /** The number of events that were lost. */
  dropped = 0;
  /** The number of requests that were refused. */
  rejected = 0;
  onRejected: () => void = () => undefined;
  readonly #sink: Writable;
  readonly #pending = new Set<Promise<unknown>>();
  #lastStampMs = 0;
  #sequence = 0;

  constructor(sink: Writable, policy: AuditPolicy) {
    this.#sink = sink;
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
   * @throws ApiError 429 while the queue is full.
   */
  admit(): void {
    if (this.#hasSpace(maxQueueBytes)) return;
    this.rejected++;
    this.onRejected();
    throw tooManyRequests('the audit log is stalled, so the request cannot be recorded', 1);
  }

  /** Queues an event of an accepted request. The limits on concurrent requests bound these. */
  write(line: string): void {
    if (this.#sink.writable) this.#sink.write(line);
    else this.dropped++;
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
    return new Promise((resolve) => {
      if (this.#sink.destroyed) resolve();
      else this.#sink.end(resolve);
    });
  }
}
