// DeadlineQueue: the deadlines of all requests that have the same time. One timer, set for the oldest, does for
// all of them: a timer a request costs more than finding its user.
import type { Clock } from '../../../store/index.js';
import { Slots } from './slot-array.js';

interface Deadline {
  readonly dueMs: number;
  readonly expire: () => void;
}

export class DeadlineQueue {
  readonly #lifeMs: number;
  readonly #open = new Slots<Deadline & { slot: number }>();
  #isArmed = false;

  constructor(lifeMs: number) {
    this.#lifeMs = lifeMs;
  }

  get size(): number {
    return this.#open.size;
  }

  /** `expire` runs once after the queue's time, unless the result is called before. */
  add(clock: Clock, expire: () => void): () => void {
    const deadline = { dueMs: clock.monotonic() + this.#lifeMs, expire, slot: 0 };
    deadline.slot = this.#open.add(deadline);
    // Nothing comes that is due earlier than what is armed for.
    if (!this.#isArmed) this.#arm(clock, this.#lifeMs);
    return () => {
      if (deadline.slot < 0) return;
      this.#open.delete(deadline.slot);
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
    // A timer may fire a little early by the other clock.
    const due = this.#open.items().filter(({ dueMs }) => {
      if (dueMs - nowMs <= 1) return true;
      nextMs = Math.min(nextMs, dueMs);
      return false;
    });
    // Before they expire: they may add others.
    if (nextMs < Infinity) this.#arm(clock, nextMs - nowMs);
    for (const deadline of due) {
      // One that was due with it may have ended what it was for.
      if (deadline.slot < 0) continue;
      this.#open.delete(deadline.slot);
      deadline.slot = -1;
      deadline.expire();
    }
  }
}
