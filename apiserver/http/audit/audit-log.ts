// Writes audit events to a stream. Events that cannot be written in time are dropped and counted,
// so that the audit log cannot stall the server.
import type { Writable } from 'node:stream';
import type { AuditPolicy } from './policy.js';

const maxQueueBytes = 16 * 1024 * 1024;
/**
 * Above this backlog, events omit large objects. Otherwise a client could read a few large objects
 * at once to get the events of its other requests dropped.
 */
const backlogThresholdBytes = maxQueueBytes / 2;
const maxObjectCharsUnderLoad = 8 * 1024;

export class AuditLog {
  readonly policy: AuditPolicy;
  dropped = 0;
  readonly #sink: Writable;
  readonly #pending = new Set<Promise<unknown>>();
  #lastStampMs = 0;
  #sequence = 0;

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

  write(line: string): void {
    if (this.#sink.destroyed || this.#sink.writableLength > maxQueueBytes) this.dropped++;
    else this.#sink.write(line);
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
