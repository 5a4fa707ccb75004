// A long computation written as a generator that yields after each step. The caller decides whether
// to yield to the event loop between steps (see rest/write-yielder.ts).

export type Incremental<T> = Generator<undefined, T, undefined>;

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

/** Runs all steps synchronously. */
export function runToCompletion<T>(steps: Incremental<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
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

const itemsPerStep = 2_000;

/** Returns a sorted copy, using a merge sort of runs that each take one step. It is not stable. */
export function* sortIncrementally<T extends object>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Incremental<readonly T[]> {
  const runs: (readonly T[])[] = [];
  for (let from = 0; from < items.length; from += itemsPerStep) {
    runs.push(items.slice(from, from + itemsPerStep).sort(compare));
    yield;
  }
  // Merged runs are appended, so the last run holds all items.
  for (let at = 0; at + 1 < runs.length; at += 2)
    runs.push(yield* merge(runs[at] ?? [], runs[at + 1] ?? [], compare));
  return runs.at(-1) ?? [];
}

function* merge<T extends object>(
  left: readonly T[],
  right: readonly T[],
  compare: (a: T, b: T) => number,
): Incremental<readonly T[]> {
  const merged: T[] = [];
  let [l, r] = [0, 0];
  for (;;) {
    const [first, second] = [left[l], right[r]];
    const takesLeft = second === undefined || (first !== undefined && compare(first, second) <= 0);
    const next = takesLeft ? first : second;
    if (next === undefined) return merged;
    merged.push(next);
    if (takesLeft) l++;
    else r++;
    if (merged.length % itemsPerStep === 0) yield;
  }
}
