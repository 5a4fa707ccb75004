// Per-key FIFO locks for contended writes. A write is first tried without a lock. It queues for a
// key after losing a race on it, or if others are already queued. Concurrent writers of one object
// therefore need at most two attempts each, instead of one per competitor. A writer with a slow
// webhook needs a few more, because it holds its lock only for a limited time.
import type { Clock } from '../../runtime/time/clock.ts';
import { tooManyRequests } from '../apimachinery/api-error.ts';

const maxWaiters = 10_000;

/** How long a write first keeps its lock during admission. A webhook's timeout is at least 1 s. */
const firstAdmissionHoldMs = 250;
const maxAdmissionHoldMs = 60_000;

export class KeyLocks {
  /** The waiters behind the current holder, by key. */
  readonly #waiting = new Map<string, (() => void)[]>();

  has(key: string): boolean {
    return this.#waiting.has(key);
  }

  /** Acquires the lock. Returns undefined if it was free. */
  acquire(key: string): Promise<void> | undefined {
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) {
      this.#waiting.set(key, []);
      return undefined;
    }
    if (waiting.length >= maxWaiters) throw tooManyRequests('too many concurrent writes', 1);
    return new Promise((resolve) => waiting.push(resolve));
  }

  release(key: string): void {
    const next = this.#waiting.get(key)?.shift();
    if (next === undefined) this.#waiting.delete(key);
    else next();
  }
}

/** One writer's lock handle. It holds at most one lock at a time, which prevents deadlock. */
export class LockHandle {
  readonly #locks: KeyLocks;
  #key: string | undefined;
  #admissionHoldMs = firstAdmissionHoldMs;

  constructor(locks: KeyLocks) {
    this.#locks = locks;
  }

  isHeldByOthers(key: string): boolean {
    return key !== this.#key && this.#locks.has(key);
  }

  /** Acquires the lock only if it is already held. */
  async acquireIfContended(key: string): Promise<void> {
    if (this.#locks.has(key)) await this.acquire(key);
  }

  /** Acquires the lock, releasing any other. Returns true if it had to wait. */
  async acquire(key: string): Promise<boolean> {
    if (key === this.#key) return false;
    this.release();
    const others = this.#locks.acquire(key);
    await others;
    this.#key = key;
    return others !== undefined;
  }

  /**
   * Keeps the lock for at most `maxMs` while `work` is pending. A webhook or a callback may itself
   * wait for a write that needs the lock. The lock only orders writers, so losing it is safe.
   */
  holdDuring<T>(work: Promise<T>, clock: Clock, maxMs: number): Promise<T> {
    if (this.#key === undefined) return work;
    const cancel = clock.after(maxMs, () => {
      this.release();
    });
    return work.finally(cancel);
  }

  /** Doubles the limit after each loss of the lock, so that fast writers cannot starve a slow one. */
  holdDuringAdmission<T>(work: Promise<T>, clock: Clock): Promise<T> {
    if (this.#key === undefined) return work;
    return this.holdDuring(work, clock, this.#admissionHoldMs).finally(() => {
      if (this.#key === undefined)
        this.#admissionHoldMs = Math.min(2 * this.#admissionHoldMs, maxAdmissionHoldMs);
    });
  }

  release(): void {
    if (this.#key !== undefined) this.#locks.release(this.#key);
    this.#key = undefined;
  }
}
