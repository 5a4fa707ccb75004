// The source of time for the server and the store. Tests and the simulation inject their own.

import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';

export interface Clock {
  /** Milliseconds since the Unix epoch. */
  now(): number;
  /** Monotonic milliseconds, for measuring durations. */
  monotonic(): number;
  /**
   * Runs `task` once after `delayMs`, and returns a function that cancels it. The timer does not
   * keep the process alive.
   */
  after(delayMs: number, task: () => void): () => void;
}

/** Resolves after `ms`, or as soon as the signal aborts. */
export const sleep = (clock: Clock, ms: number, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(ms, done);
    signal?.addEventListener('abort', done);
    if (signal?.aborted === true) done();
  });

/** Node.js fires a timer with a longer delay immediately. */
const maxTimerMs = 2 ** 31 - 1;

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after(delayMs, task) {
    if (delayMs > maxTimerMs) return afterLong(delayMs, task);
    const timer = setTimeout(task, delayMs);
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
};

/**
 * Milliseconds since the Unix epoch, unaffected by a mocked Date. Both ends of a TLS connection
 * check certificates against this time.
 */
export const systemTimeMs = (): number => performance.timeOrigin + performance.now();

/** Splits a delay above `maxTimerMs` into several timers. */
function afterLong(delayMs: number, task: () => void): () => void {
  let cancel = systemClock.after(maxTimerMs, () => {
    cancel = systemClock.after(delayMs - maxTimerMs, task);
  });
  return () => {
    cancel();
  };
}
