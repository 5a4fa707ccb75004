// The source of time for the server and the store. Tests and the simulation inject their own.

import { performance } from 'node:perf_hooks';
import { runInNewContext } from 'node:vm';
import { systemTimer, type Timer } from './timer.ts';

export interface Clock extends Timer {
  /** Milliseconds since the Unix epoch. */
  now(): number;
  /** Monotonic milliseconds, for measuring durations. */
  monotonic(): number;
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

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  ...systemTimer,
};

/**
 * Milliseconds since the Unix epoch, unaffected by a mocked Date. Both ends of a TLS connection
 * check certificates against this time.
 */
export const systemTimeMs = findNativeDateNow();

/** Fake timers may be installed before this module is loaded, but not in a new context. */
function findNativeDateNow(): () => number {
  const isNative = /^function now\(\) \{\s+\[native code\]/.test(String(Date.now));
  // Safe because every context has the standard Date.
  return isNative ? Date.now : (runInNewContext('Date.now') as () => number);
}
