// Gives the event loop an iteration during a long series of calls to a user's code, so that timers,
// sockets and signals are served. The cost of such code is unknown, so it is timed, not counted.
import { setImmediate } from 'node:timers';
import { systemClock } from '../time/clock.ts';
import { scheduler } from './scheduler.ts';

const sliceMs = 10;

/** All callers share the slice, so the delay of the event loop does not grow with their number. */
let currentSlice: { readonly endsAtMs: number } | undefined;

/**
 * Call before each step of a loop. Returns undefined to proceed now, or else a promise to await.
 * The callers that wait get the next slices in order.
 */
export function yieldIfSliceEnded(): Promise<void> | undefined {
  if (currentSlice === undefined) startSlice();
  else if (systemClock.monotonic() >= currentSlice.endsAtMs)
    return scheduler.yield().then(startSlice);
  return undefined;
}

/** Calls `step` for each item, and yields between two calls if the slice has ended. */
export async function forEachInSlices<T>(
  items: Iterable<T>,
  step: (item: T) => void,
): Promise<void> {
  for (const item of items) {
    const nextSlice = yieldIfSliceEnded();
    if (nextSlice !== undefined) await nextSlice;
    step(item);
  }
}

function startSlice(): void {
  const slice = { endsAtMs: systemClock.monotonic() + sliceMs };
  currentSlice = slice;
  setImmediate(() => {
    if (currentSlice === slice) currentSlice = undefined;
  });
}
