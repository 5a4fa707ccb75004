// Runs the controllers that scan on a schedule instead of reacting to changes.
import { sleep } from '../../runtime/time/clock.ts';
import type { ControllerContext } from './types.ts';

/** Runs `work` after each interval until the term ends. A failure is reported and not retried. */
export function runPeriodically(
  { clock, signal, report }: Pick<ControllerContext, 'clock' | 'signal' | 'report'>,
  intervalMs: number,
  work: () => Promise<void>,
): void {
  const loop = async (): Promise<void> => {
    for (;;) {
      await sleep(clock, intervalMs, signal);
      if (signal.aborted) return;
      await work().catch(report);
    }
  };
  void loop();
}
