// A system clock that holds timers of at least `heldFromMs` (one minute by default) until the test
// fires them. Tests can then trigger bookmarks and compactions without waiting, while shorter
// timers run normally.
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';

interface Task {
  readonly delayMs: number;
  readonly run: () => void;
}

export class DeferredTimerClock implements Clock {
  private readonly held = new Set<Task>();
  private readonly heldFromMs: number;

  constructor(heldFromMs = 60_000) {
    this.heldFromMs = heldFromMs;
  }

  now(): number {
    return systemClock.now();
  }

  monotonic(): number {
    return systemClock.monotonic();
  }

  after(delayMs: number, run: () => void): () => void {
    if (delayMs < this.heldFromMs) return systemClock.after(delayMs, run);
    const task = { delayMs, run };
    this.held.add(task);
    return () => {
      this.held.delete(task);
    };
  }

  /** Returns true if a timer with exactly this delay is held. */
  holds(delayMs: number): boolean {
    return [...this.held].some((held) => held.delayMs === delayMs);
  }

  /** Fires the held timers with exactly this delay, or with any from `minDelayMs` up to it. */
  pass(delayMs: number, minDelayMs = delayMs): void {
    const isDue = (held: Task): boolean => held.delayMs >= minDelayMs && held.delayMs <= delayMs;
    for (const task of [...this.held].filter(isDue)) {
      this.held.delete(task);
      task.run();
    }
  }
}
