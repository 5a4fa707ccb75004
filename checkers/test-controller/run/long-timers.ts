// Keeps the simulated workloads of a run from getting further than those of the clean runs. A fault
// can make a step last much longer, as when the controller restarts slowly or backs off. A Job that
// runs `sleep 40` must not end merely for that reason.
//
// A short timer, such as the start of a Pod, is due before any step can end, and always fires. A long
// timer fires only if one like it has fired in the clean runs by the same step. Timers are matched by
// their delays, because the names of their objects may be generated.
//
// Other long timers are released where a run may need them: while `advanceTime` acts, after a timeout,
// for an unmet wait of a long run, for a Pod's program that has exited, and for a previous version.
//
// Only the timers are held back, and not the clock. If the controller writes to that Job's Pod after
// the 40 seconds, the kubelet looks at the Pod again, and ends it.
import { retryLabel } from '../../../controllers/framework/reconcile/runner.ts';
import type { Timer, TimerGate } from '../../../controllers/framework/reconcile/simulated-clock.ts';

/** A simulated timer counts as work if it is due this soon. */
export const timerHorizonMs = 1000;

/** Many deadlines count from a timestamp in whole seconds, and a busy machine sets them late. */
const areAlike = (delayMs: number, otherMs: number): boolean =>
  Math.abs(delayMs - otherMs) <= 1500 + delayMs / 10;

export class LongTimers implements TimerGate {
  /** The delays of the timers that have fired in the current step, if above `timerHorizonMs`. */
  firedDelaysMs: readonly number[] = [];
  readonly #maxShortDelayMs: number;
  /** Each of these lets one timer fire. */
  readonly #expectedDelaysMs: number[] = [];
  /** A timer with at most this delay fires even if it is not expected. */
  #maxFreeDelayMs = Infinity;

  constructor(quietMs: number) {
    this.#maxShortDelayMs = quietMs + timerHorizonMs;
  }

  /**
   * The unfired timers of earlier steps stay expected, because a fault may begin a step early.
   * @param cleanDelaysMs The timers that have fired in this step of the clean runs.
   */
  beginStep(cleanDelaysMs: readonly number[]): void {
    this.firedDelaysMs = [];
    this.#expectedDelaysMs.push(...cleanDelaysMs);
    this.holdUnexpected();
  }

  /** Undoes `release`. */
  holdUnexpected(): void {
    this.#maxFreeDelayMs = this.#maxShortDelayMs;
  }

  /** Lets all timers up to a delay fire, until the next step. */
  release(maxDelayMs = Infinity): void {
    this.#maxFreeDelayMs = Math.max(this.#maxFreeDelayMs, maxDelayMs);
  }

  isHeld(timer: Timer): boolean {
    // A built-in controller must retry a write that the fault has made fail, as through a webhook.
    if (timer.label.endsWith(retryLabel)) return false;
    return timer.delayMs > this.#maxFreeDelayMs && this.#findExpected(timer) === -1;
  }

  onFire(timer: Timer): void {
    if (timer.delayMs <= timerHorizonMs || timer.label.endsWith(retryLabel)) return;
    this.firedDelaysMs = [...this.firedDelaysMs, timer.delayMs];
    const index = this.#findExpected(timer);
    if (index !== -1) this.#expectedDelaysMs.splice(index, 1);
  }

  #findExpected({ delayMs }: Timer): number {
    return this.#expectedDelaysMs.findIndex((otherMs) => areAlike(delayMs, otherMs));
  }
}
