// The clock of simulated workloads: the server's clock plus an offset that tests can increase. All
// its timers share one queue and one timer of the server's clock.
import type { Clock } from '../../../runtime/time/clock.ts';

export interface Timer {
  readonly atMs: number;
  /** The time that was left when the timer was set. */
  readonly delayMs: number;
  /** Describes the work, such as `job-controller default/backup`. */
  readonly label: string;
}

/** Holds timers back, while the time itself, and so each timestamp, stays correct. */
export interface TimerGate {
  isHeld(timer: Timer): boolean;
  onFire(timer: Timer): void;
}

interface QueuedTimer extends Timer {
  readonly task: () => void;
}

export class SimulatedClock implements Clock {
  /** Each call of `advance` asks the gate again about the due timers that are held back. */
  gate: TimerGate | undefined;
  readonly #base: Clock;
  /** Sorted with the earliest timer last, where removal is cheapest. */
  readonly #timers: QueuedTimer[] = [];
  /** The timers that are due but have not fired, earliest first. */
  readonly #due = new Set<QueuedTimer>();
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
    const timer = { atMs, delayMs: atMs - this.now(), label, task };
    this.#timers.splice(this.#position(atMs), 0, timer);
    if (this.nextTimer === timer) this.#scheduleWakeUp();
    return () => {
      this.#due.delete(timer);
      const position = this.#timers.indexOf(timer, this.#position(timer.atMs));
      if (position >= 0) this.#timers.splice(position, 1);
      if (this.#timers.length === 0) this.#cancelWakeUp();
    };
  }

  get nextTimer(): Timer | undefined {
    return this.#timers.at(-1);
  }

  /** Whether the gate is holding back a timer that is due. */
  get hasOverdueTimer(): boolean {
    return this.#due.size > 0;
  }

  /** Returns the timers that will fire by a simulated time, earliest first. */
  timersUntil(atMs: number): Timer[] {
    const queued = this.#timers.slice(this.#position(atMs)).reverse();
    return [...this.#due, ...queued].filter((timer) => this.gate?.isHeld(timer) !== true);
  }

  /** Moves the time forward and runs the timers that are then due. */
  advance(ms: number): void {
    this.#offsetMs += ms;
    for (const timer of this.#timers.splice(this.#position(this.now())).reverse())
      this.#due.add(timer);
    for (const timer of this.#due) {
      if (this.gate?.isHeld(timer) === true) continue;
      this.#due.delete(timer);
      this.gate?.onFire(timer);
      timer.task();
    }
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
