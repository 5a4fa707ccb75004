// AuditLog: where the lines go. Those that cannot be written in time are dropped and counted: an audit log must not be able
// to stop the server.
import type { Writable } from 'node:stream';
import type { AuditPolicy } from './policy.js';

const queueBytesMax = 16 * 1024 * 1024;
/** While more than half of that waits, lines hold no long objects: who reads a few large ones at once is not to hide what he does beside. */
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
    // A full disk shows up here; the count of dropped lines tells.
    sink.on('error', () => {
      this.dropped++;
    });
  }

  /** Characters of objects that a line may hold now. */
  get room(): number {
    return this.#sink.writableLength > busyBytes ? shortLength : Infinity;
  }

  /** Readers put lines in order by it, and the clock knows milliseconds only: the microseconds count the lines of one. */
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

  /** `work` ends with a line, and no listener waits for it when the server stops. */
  async expect<T>(work: Promise<T>): Promise<T> {
    this.#open.add(work);
    try {
      return await work;
    } finally {
      this.#open.delete(work);
    }
  }

  /** When all that is expected now has come. */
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
