// Tracks deadlines that share one duration, using a single timer for the earliest. A timer per
// request would cost more than authenticating it.
import type { Clock } from '../../../runtime/clock.js';
import { SlotArray } from './slot-array.js';

interface Deadline {
  readonly dueMs: number;
  readonly expire: () => void;
}

export class DeadlineQueue {
  readonly #durationMs: number;
  /** A deadline's `slot` is its index in this array, or -1 once it is no longer pending. */
  readonly #pending = new SlotArray<Deadline & { slot: number }>();
  #isArmed = false;

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Runs `expire` once after the queue's duration. Returns a function that cancels it. */
  add(clock: Clock, expire: () => void): () => void {
    const deadline = { dueMs: clock.monotonic() + this.#durationMs, expire, slot: 0 };
    deadline.slot = this.#pending.add(deadline);
    // A new deadline is never earlier than the one that the timer is set for.
    if (!this.#isArmed) this.#arm(clock, this.#durationMs);
    return () => {
      if (deadline.slot < 0) return;
      this.#pending.delete(deadline.slot);
      deadline.slot = -1;
    };
  }

  #arm(clock: Clock, delayMs: number): void {
    this.#isArmed = true;
    clock.after(delayMs, () => {
      this.#isArmed = false;
      this.#expireDue(clock);
    });
  }

  #expireDue(clock: Clock): void {
    const nowMs = clock.monotonic();
    let nextMs = Infinity;
    // A timer may fire slightly early relative to the monotonic clock.
    const due = this.#pending.items().filter(({ dueMs }) => {
      if (dueMs - nowMs <= 1) return true;
      nextMs = Math.min(nextMs, dueMs);
      return false;
    });
    // Rearm before running the callbacks, which may add deadlines.
    if (nextMs < Infinity) this.#arm(clock, nextMs - nowMs);
    for (const deadline of due) {
      // An earlier callback may have cancelled this deadline.
      if (deadline.slot < 0) continue;
      this.#pending.delete(deadline.slot);
      deadline.slot = -1;
      deadline.expire();
    }
  }
}
