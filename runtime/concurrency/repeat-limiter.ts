// Keeps a task that is retried every second from filling the log with one error.
import type { Clock } from '../time/clock.ts';

const windowMs = 60_000;

/** Returns a function that accepts each key once in each minute. */
export function createRepeatLimiter(clock: Pick<Clock, 'now'>): (key: string) => boolean {
  const seen = new Set<string>();
  let windowStartMs = -Infinity;
  return (key) => {
    // The wall clock can also be set back.
    if (Math.abs(clock.now() - windowStartMs) >= windowMs) {
      windowStartMs = clock.now();
      seen.clear();
    }
    const isNew = !seen.has(key);
    seen.add(key);
    return isNew;
  };
}
