// Helpers for writing passes over an object as incremental computations.
import type { Incremental } from '../../runtime/scheduler/incremental.ts';

export { runToCompletion, type Incremental } from '../../runtime/scheduler/incremental.ts';

/** The number of map entries or list items processed in one step. */
export const entriesPerStep = 1_000;

export function* forEachIncrementally<T>(
  items: Iterable<T>,
  work: (item: T) => void,
): Incremental<void> {
  let count = 0;
  for (const item of items) {
    work(item);
    if (++count % entriesPerStep === 0) yield;
  }
}
