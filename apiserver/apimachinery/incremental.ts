// Helpers for writing passes over an object as incremental computations.
import { runToCompletion, type Incremental } from '../../runtime/scheduler/incremental.js';

export {
  runToCompletion,
  sortIncrementally,
  type Incremental,
} from '../../runtime/scheduler/incremental.js';

/** The number of map entries or list items processed in one step. */
export const entriesPerStep = 1_000;

/** Processes the items now, or defers the work to `deferred` if it is set and there are many. */
export function runOrDefer<T>(
  items: readonly T[],
  work: (item: T) => void,
  deferred: Incremental<void>[] | undefined,
): void {
  if (deferred === undefined || items.length <= entriesPerStep)
    for (const item of items) work(item);
  else deferred.push(forEachIncrementally(items, work));
}

/** Like `runOrDefer`, for work that is already incremental. */
export function runOrDeferSteps(
  steps: Incremental<void>,
  itemsCount: number,
  deferred: Incremental<void>[] | undefined,
): void {
  if (deferred === undefined || itemsCount <= entriesPerStep) runToCompletion(steps);
  else deferred.push(steps);
}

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

/** Runs deferred work, including any that is appended to the list while it runs. */
export function* runDeferred(deferred: readonly Incremental<void>[]): Incremental<void> {
  for (const steps of deferred) yield* steps;
}
