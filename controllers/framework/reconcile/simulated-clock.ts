// The clock of simulated workloads: the server's clock plus an offset that tests can increase. All
// its timers share one queue and one timer of the server's clock.
import type { Clock } from '../../../runtime/clock.js';

export interface Timer {
  readonly atMs: number;
  /** Describes the work, such as `job-controller default/backup`. */
  readonly label: string;
}

interface QueuedTimer extends Timer {
  atMs: number;
  readonly task: () => void;
}

export class SimulatedClock implements Clock {
  readonly #base: Clock;
  /** Sorted with the earliest timer last, where removal is cheapest. */
  readonly #timers: QueuedTimer[] = [];
  #offsetMs = 0;
  #cancelWakeUp = (): void => undefined;

  constructor(base: Clock) {
    this.#base = base;
  }

  now(): number {
    return this.#base.now() + this.#offsetMs;
  }

  monotonic(): number {
    return this.#base.monotonic() + this.#offsetMs;
  }

  after(delayMs: number, task: () => void): () => void {
    return this.at(this.now() + delayMs, '', task);
  }

  /** Runs `task` at a simulated time, and returns a function that cancels it. */
  at(atMs: number, label: string, task: () => void): () => void {
    const timer = { atMs, label, task };
    this.#timers.splice(this.#position(atMs), 0, timer);
    if (this.nextTimer === timer) this.#scheduleWakeUp();
    return () => {
      const position = this.#timers.indexOf(timer, this.#position(timer.atMs));
      if (position >= 0) this.#timers.splice(position, 1);
      if (this.#timers.length === 0) this.#cancelWakeUp();
    };
  }

  get nextTimer(): Timer | undefined {
    return this.#timers.at(-1);
  }

  /** Returns the timers that are due by a simulated time, earliest first. */
  timersUntil(atMs: number): Timer[] {
    return this.#timers.slice(this.#position(atMs)).reverse();
  }

  /** Moves the time forward and runs the timers that are then due. */
  advance(ms: number): void {
    this.#offsetMs += ms;
    const nowMs = this.now();
    for (const { task } of this.#timers.splice(this.#position(nowMs)).reverse()) task();
    this.#scheduleWakeUp();
  }

  /** Makes the pending timers fire later. The time itself, and so each timestamp, stays correct. */
  postponeTimers(ms: number): void {
    for (const timer of this.#timers) timer.atMs += ms;
    this.#scheduleWakeUp();
  }

  /** Returns to the time of the server's clock. */
  rewind(): void {
    this.advance(-this.#offsetMs);
  }

  /** Returns the index of the first timer that is due by `atMs`. */
  #position(atMs: number): number {
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#timers[middle]?.atMs ?? 0) > atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #scheduleWakeUp(): void {
    this.#cancelWakeUp();
    const next = this.nextTimer;
    if (next === undefined) return;
    this.#cancelWakeUp = this.#base.after(Math.max(0, Math.ceil(next.atMs - this.now())), () => {
      this.advance(0);
    });
  }
}
