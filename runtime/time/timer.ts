// The part of a clock that runs a task later. It is separate from clock.ts so that the client
// commands start without loading node:perf_hooks.
import { clearTimeout, setTimeout } from 'node:timers';

export interface Timer {
  /**
   * Runs `task` once after `delayMs`, and returns a function that cancels it. The timer does not
   * keep the process alive.
   */
  after(delayMs: number, task: () => void): () => void;
}

/** Node.js fires a timer with a longer delay immediately. */
const maxTimerMs = 2 ** 31 - 1;

export const systemTimer: Timer = {
  after(delayMs, task) {
    if (delayMs > maxTimerMs) return afterLong(delayMs, task);
    const timer = setTimeout(task, delayMs);
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
};

/** Splits a delay above `maxTimerMs` into several timers. */
function afterLong(delayMs: number, task: () => void): () => void {
  let cancel = systemTimer.after(maxTimerMs, () => {
    cancel = systemTimer.after(delayMs - maxTimerMs, task);
  });
  return () => {
    cancel();
  };
}
