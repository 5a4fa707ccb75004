import {
  measureLoopDelay,
  monitorEventLoopStalls,
  type EventLoopStall,
} from '../../../runtime/metrics/event-loop-monitor.ts';
import type { Clock } from '../../../runtime/time/clock.ts';

/** A clock whose timers fire late, as they do when the event loop is blocked. */
class LateClock implements Clock {
  #nowMs = 0;
  #task: (() => void) | undefined;

  now = (): number => this.#nowMs;
  monotonic = (): number => this.#nowMs;

  after(delayMs: number, task: () => void): () => void {
    this.#task = () => {
      this.#nowMs += delayMs;
      task();
    };
    return () => {
      this.#task = undefined;
    };
  }

  fire(lateMs: number): void {
    this.#nowMs += lateMs;
    this.#task?.();
  }
}

describe('event loop monitor', () => {
  it('reports a block of 500 ms or more, at most once every ten seconds', () => {
    const clock = new LateClock();
    const reports: EventLoopStall[] = [];
    const stop = monitorEventLoopStalls(clock, (held) => reports.push(held));
    for (const lateMs of [0, 499, 700, 3, 600, 9500]) clock.fire(lateMs);
    expect(reports.map(({ heldMs }) => heldMs)).toEqual([700, 9500]);
    stop();
    clock.fire(90_000);
    expect(reports).toHaveLength(2);
  });

  it('exports the delay under the standard Node.js metric names', () => {
    const delay = measureLoopDelay();
    const names = delay.families().map(({ name }) => name);
    expect(names).toContain('nodejs_eventloop_lag_p99_seconds');
    delay.stop();
  });
});
