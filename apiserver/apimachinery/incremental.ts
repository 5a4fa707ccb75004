// A long computation written as a generator that yields after each step. The caller decides whether
// to yield to the event loop between steps (see rest/write-yielder.ts).

export type Steps<T> = Generator<undefined, T, undefined>;

/** The number of map entries or list items processed in one step. */
export const membersPerStep = 1_000;

/** Processes the items now, or defers the work to `deferred` if it is set and there are many. */
export function nowOrLater<T>(
  items: readonly T[],
  work: (item: T) => void,
  later: Steps<void>[] | undefined,
): void {
  if (later === undefined || items.length <= membersPerStep) for (const item of items) work(item);
  else later.push(eachInSteps(items, work));
}

/** Like `runOrDefer`, for work that is already incremental. */
export function stepsNowOrLater(
  steps: Steps<void>,
  itemsCount: number,
  later: Steps<void>[] | undefined,
): void {
  if (later === undefined || itemsCount <= membersPerStep) atOnce(steps);
  else later.push(steps);
}

/** Runs all steps synchronously. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

export function* eachInSteps<T>(items: Iterable<T>, work: (item: T) => void): Steps<void> {
  let count = 0;
  for (const item of items) {
    work(item);
    if (++count % membersPerStep === 0) yield;
  }
}

/** Runs deferred work, including any that is appended to the list while it runs. */
export function* takeSteps(later: readonly Steps<void>[]): Steps<void> {
  for (const steps of later) yield* steps;
}

const itemsPerStep = 2_000;

/** Returns a sorted copy, using a merge sort of runs that each take one step. It is not stable. */
export function* sortInSteps<T extends object>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Steps<readonly T[]> {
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
): Steps<readonly T[]> {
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
