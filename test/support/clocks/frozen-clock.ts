import { systemClock, type Clock } from '../../../runtime/time/clock.ts';

/**
 * A clock whose timers work but whose time of day stands still, in the middle of a second.
 * Simulated time then passes only through `advanceTime`, however loaded the machine is.
 */
export function frozenClock(): Clock {
  const nowMs = Math.floor(systemClock.now() / 1000) * 1000 + 750;
  return {
    now: () => nowMs,
    monotonic: () => systemClock.monotonic(),
    after: (delayMs, task) => systemClock.after(delayMs, task),
  };
}
