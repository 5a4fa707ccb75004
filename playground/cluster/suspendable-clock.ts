// A clock that can be suspended like that of a computer that sleeps. Its timers and its monotonic
// time stand still, so no election timeout, request deadline or lease runs out. Unix time goes on.
import type { Clock } from '../../runtime/time/clock.ts';

interface PendingTimer {
  /** In this clock's monotonic time. */
  readonly dueMs: number;
  readonly task: () => void;
  cancel?: () => void;
}

export interface SuspendableClock extends Clock {
  readonly setSuspended: (isSuspended: boolean) => void;
}

export function suspendableClock(base: Clock): SuspendableClock {
  const timers = new Set<PendingTimer>();
  /** The monotonic time at which the clock stands. Undefined unless it is suspended. */
  let stoppedAtMs: number | undefined;
  /** The total length of the earlier suspensions. */
  let skippedMs = 0;

  const monotonic = (): number => stoppedAtMs ?? base.monotonic() - skippedMs;

  function start(timer: PendingTimer, delayMs: number): void {
    timer.cancel = base.after(delayMs, () => {
      timers.delete(timer);
      timer.task();
    });
  }

  return {
    now: () => base.now(),
    monotonic,
    after(delayMs, task) {
      const timer: PendingTimer = { dueMs: monotonic() + delayMs, task };
      timers.add(timer);
      if (stoppedAtMs === undefined) start(timer, delayMs);
      return () => {
        timers.delete(timer);
        timer.cancel?.();
      };
    },
    setSuspended(isSuspended) {
      const nowMs = monotonic();
      if (isSuspended) {
        stoppedAtMs = nowMs;
        for (const timer of timers) timer.cancel?.();
      } else if (stoppedAtMs !== undefined) {
        stoppedAtMs = undefined;
        skippedMs = base.monotonic() - nowMs;
        for (const timer of timers) start(timer, Math.max(0, timer.dueMs - nowMs));
      }
    },
  };
}
