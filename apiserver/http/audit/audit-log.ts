// Writes audit events to a stream. Events that cannot be written in time are dropped and counted,
// so that the audit log cannot stall the server.
import type { Writable } from 'node:stream';
import type { AuditPolicy } from './policy.js';

const queueBytesMax = 16 * 1024 * 1024;
/**
 * Above this backlog, events omit large objects. Otherwise a client could read a few large objects
 * at once to get the events of its other requests dropped.
 */
const busyBytes = queueBytesMax / 2;
const shortLength = 8 * 1024;

export class AuditLog {
  readonly policy: AuditPolicy;
  dropped = 0;
  readonly #sink: Writable;
  readonly #open = new Set<Promise<unknown>>();
  #stampedMs = 0;
  #stampedInIt = 0;

  constructor(sink: Writable, policy: AuditPolicy) {
    this.#sink = sink;
    this.policy = policy;
    // Write errors, such as a full disk, are reported through the count of dropped events.
    sink.on('error', () => {
      this.dropped++;
    });
  }

  /**
   * The number of characters of request and response objects that an event may currently include.
   */
  get room(): number {
    return this.#sink.writableLength > busyBytes ? shortLength : Infinity;
  }

  /**
   * Formats a timestamp. Readers sort events by it and the clock has millisecond resolution, so the
   * microseconds number the events within a millisecond.
   */
  stamp(nowMs: number): string {
    const ms = Math.floor(nowMs);
    this.#stampedInIt = ms === this.#stampedMs ? Math.min(this.#stampedInIt + 1, 999) : 0;
    this.#stampedMs = ms;
    const micros = String(this.#stampedInIt).padStart(3, '0');
    return new Date(ms).toISOString().replace('Z', `${micros}Z`);
  }

  write(line: string): void {
    if (this.#sink.destroyed || this.#sink.writableLength > queueBytesMax) this.dropped++;
    else this.#sink.write(line);
  }

  /** Tracks work that ends by writing an event and that no listener waits for at shutdown. */
  async expect<T>(work: Promise<T>): Promise<T> {
    this.#open.add(work);
    try {
      return await work;
    } finally {
      this.#open.delete(work);
    }
  }

  /** Resolves when all currently tracked work has settled. */
  settled(): Promise<unknown> {
    return Promise.allSettled(this.#open);
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#sink.destroyed) resolve();
      else this.#sink.end(resolve);
    });
  }
}
