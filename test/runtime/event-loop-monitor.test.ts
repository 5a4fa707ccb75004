import { describe, expect, it } from '@jest/globals';
import { measureLoopDelay, watchTurns, type HeldUp } from '../../runtime/event-loop-monitor.js';
import type { Clock } from '../../store/index.js';

/** A clock whose timers fire late, as after a long turn. */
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

describe('the event loop', () => {
  it('is reported when a turn held everybody up for half a second, once in ten seconds', () => {
    const clock = new LateClock();
    const reports: HeldUp[] = [];
    const stop = watchTurns(clock, (held) => reports.push(held));
    for (const lateMs of [0, 499, 700, 3, 600, 9500]) clock.fire(lateMs);
    expect(reports.map(({ heldMs }) => heldMs)).toEqual([700, 9500]);
    stop();
    clock.fire(90_000);
    expect(reports).toHaveLength(2);
  });

  it('tells its delays under the names that Node’s have everywhere', () => {
    const delay = measureLoopDelay();
    const names = delay.families().map(({ name }) => name);
    expect(names).toContain('nodejs_eventloop_lag_p99_seconds');
    delay.stop();
  });
});
