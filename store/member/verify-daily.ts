// Looks for damage in the database while the member runs. Without this, damage would show only at
// a backup or a restart, which can be months later, when every intact backup has expired.
import { sleep } from '../../runtime/time/clock.ts';
import type { BaseMemberDeps } from './member-deps.ts';
import { reportTaskFailure } from './task-failure.ts';

const intervalMs = 24 * 60 * 60 * 1_000;

/** Runs until `signal` aborts. The start has verified the database, and health.ts acts on damage. */
export async function verifyDaily(
  { machine, clock, options }: BaseMemberDeps,
  signal: AbortSignal,
): Promise<void> {
  if (options.dataDir === undefined) return;
  for (;;) {
    await sleep(clock, intervalMs, signal);
    if (signal.aborted) return;
    await machine.verify().catch(reportTaskFailure(options, 'verify the database'));
  }
}
