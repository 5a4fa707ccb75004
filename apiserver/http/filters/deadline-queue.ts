// Tracks deadlines that share one duration, using a single timer for the earliest. A timer per
// request would cost more than authenticating it. Equal durations keep the deadlines in the order
// in which they were added, so they form a linked list, and no operation depends on its length.
import type { Clock } from '../../../runtime/time/clock.ts';

interface Deadline {
  readonly dueMs: number;
  /** Undefined once the deadline is no longer pending. */
  expire: (() => void) | undefined;
  previous: Deadline | undefined;
  next: Deadline | undefined;
}

export class DeadlineQueue {
  readonly #durationMs: number;
  #first: Deadline | undefined;
  #last: Deadline | undefined;
  #size = 0;
  #isArmed = false;

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  get size(): number {
    return this.#size;
  }

  /** Runs `expire` once after the queue's duration. Returns a function that cancels it. */
  add(clock: Clock, expire: () => void): () => void {
    const dueMs = clock.monotonic() + this.#durationMs;
    const deadline: Deadline = { dueMs, expire, previous: this.#last, next: undefined };
    if (this.#last === undefined) this.#first = deadline;
    else this.#last.next = deadline;
    this.#last = deadline;
    this.#size++;
    // A new deadline is never earlier than the one that the timer is set for.
    if (!this.#isArmed) this.#arm(clock, this.#durationMs);
    return () => {
      this.#remove(deadline);
    };
  }

  #remove(deadline: Deadline): void {
    if (deadline.expire === undefined) return;
    const { previous, next } = deadline;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    this.#size--;
    // A removed deadline in the old generation would keep its neighbors and their requests alive.
    deadline.expire = deadline.previous = deadline.next = undefined;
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
    const due: Deadline[] = [];
    let next = this.#first;
    // A timer may fire slightly early relative to the monotonic clock.
    for (; next !== undefined && next.dueMs - nowMs <= 1; next = next.next) due.push(next);
    // Rearm before running the callbacks, which may add deadlines.
    if (next !== undefined) this.#arm(clock, next.dueMs - nowMs);
    for (const deadline of due) {
      // An earlier callback may have cancelled this deadline.
      const { expire } = deadline;
      this.#remove(deadline);
      expire?.();
    }
  }
}
