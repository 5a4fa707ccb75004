// The source of time for the server and the store. Tests and the simulation inject their own.

import { performance } from 'node:perf_hooks';
import { runInNewContext } from 'node:vm';
import { systemTimer, type Timer } from './timer.js';

export { sleep } from './timer.js';

export interface Clock extends Timer {
  /** Milliseconds since the Unix epoch. */
  now(): number;
  /** Monotonic milliseconds, for measuring durations. */
  monotonic(): number;
}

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
