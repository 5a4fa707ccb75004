// Decides where the store's long operations yield. Work is counted rather than timed, so that slices
// are the same on every member. One work unit is about one key index visit (0.1 µs).
import type { Incremental } from '../../runtime/scheduler/incremental.ts';

/** The work budget of one event-loop iteration, equivalent to a few milliseconds. */
export const defaultSliceBudget = 30_000;

/** Returns the work units for reading or writing one bucket entry, excluding its index visit. */
export const entryWork = (valueBytes: number): number => 50 + valueBytes / 200;

/** The work done in the current slice, shared by consecutive operations. */
export interface WorkMeter {
  work: number;
}

/** Adds `work` to the meter, and yields if that exhausts the budget. Pass 0 to only check. */
export function* chargeWork(meter: WorkMeter, work: number, maxWork: number): Incremental<void> {
  meter.work += work;
  if (meter.work < maxWork) return;
  meter.work = 0;
  yield undefined;
}
