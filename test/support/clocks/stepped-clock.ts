// A fake clock that moves only when a test advances it. Due timers then run in order.
import type { Clock } from '../../../runtime/time/clock.ts';

interface Task {
  readonly dueMs: number;
  readonly run: () => void;
}

export class SteppedClock implements Clock {
  private nowMs: number;
  private tasks: Task[] = [];

  constructor(startMs = 0) {
    this.nowMs = startMs;
  }

  get timerCount(): number {
    return this.tasks.length;
  }

  /** The time of the next timer, or Infinity. */
  get nextDueMs(): number {
    return Math.min(...this.tasks.map(({ dueMs }) => dueMs));
  }

  now(): number {
    return this.nowMs;
  }

  monotonic(): number {
    return this.nowMs;
  }

  after(delayMs: number, run: () => void): () => void {
    const task = { dueMs: this.nowMs + delayMs, run };
    this.tasks.push(task);
    return () => {
      this.tasks = this.tasks.filter((other) => other !== task);
    };
  }

  advance(ms: number): void {
    this.advanceTo(this.nowMs + ms);
  }

  advanceTo(untilMs: number): void {
    for (;;) {
      const [next] = this.tasks
        .filter((task) => task.dueMs <= untilMs)
        .sort((a, b) => a.dueMs - b.dueMs);
      if (next === undefined) break;
      this.tasks = this.tasks.filter((task) => task !== next);
      this.nowMs = next.dueMs;
      next.run();
    }
    this.nowMs = untilMs;
  }

  /** Advances the clock, then waits one event-loop iteration for the work that timers started. */
  async settle(ms: number): Promise<void> {
    this.advance(ms);
    await new Promise(setImmediate);
  }
}
