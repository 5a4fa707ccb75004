// Runs long operations in slices. An operation is a generator that yields wherever the event loop
// may run, and its caller decides whether it does. Work is counted rather than timed, so that
// slices are the same on every member and in every simulation run. One work unit is about one key
// index visit (0.1 µs).

export type Incremental<T> = Generator<undefined, T, undefined>;

/** The work budget of one event-loop iteration, equivalent to a few milliseconds. */
export const defaultSliceBudget = 30_000;

/** Returns the work units for reading or writing one bucket entry, excluding its index visit. */
export const entryWork = (valueBytes: number): number => 50 + valueBytes / 200;

/** The work done in the current slice, shared by consecutive operations. */
export interface WorkMeter {
  work: number;
}

/** Adds `work` to the meter, and yields if that exhausts the budget. */
export function* chargeWork(meter: WorkMeter, work: number, maxWork: number): Incremental<void> {
  meter.work += work;
  if (meter.work < maxWork) return;
  meter.work = 0;
  yield undefined;
}

/** Runs an operation to completion without yielding. */
export function runToCompletion<T>(steps: Incremental<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Runs a task after the current event-loop iteration. */
export type Defer = (task: () => void) => void;

/** Returns a scheduler that runs one task per event-loop iteration, in FIFO order. */
export function onePerIteration(defer: Defer): Defer {
  const tasks = new Set<() => void>();
  const next = (): void => {
    const [task] = tasks;
    if (task === undefined) return;
    tasks.delete(task);
    if (tasks.size > 0) defer(next);
    task();
  };
  return (task) => {
    tasks.add(task);
    if (tasks.size === 1) defer(next);
  };
}

/** Runs one slice per event-loop iteration. `check` can throw to abort the operation. */
export async function runInSlices<T>(
  steps: Incremental<T>,
  defer: Defer,
  check: () => void = () => undefined,
): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    await new Promise<void>(defer);
    check();
  }
}

const runLength = 2_000;
const mergeLength = 20_000;

/** An incremental, stable merge sort that returns the same result as toSorted(). */
export function* sortIncrementally<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Incremental<readonly T[]> {
  if (items.length <= runLength) return items.toSorted(compare);
  let runs: (readonly T[])[] = [];
  for (let from = 0; from < items.length; from += runLength) {
    runs.push(items.slice(from, from + runLength).sort(compare));
    yield undefined;
  }
  // The meter is shared, so that several short merges fit into one slice.
  const meter = { work: 0 };
  while (runs.length > 1) {
    const merged: (readonly T[])[] = [];
    for (let at = 0; at < runs.length; at += 2)
      merged.push(yield* merge(runs[at] ?? [], runs[at + 1] ?? [], compare, meter));
    runs = merged;
  }
  return runs[0] ?? [];
}

function* merge<T>(
  left: readonly T[],
  right: readonly T[],
  compare: (a: T, b: T) => number,
  meter: WorkMeter,
): Incremental<readonly T[]> {
  const merged: T[] = [];
  let [l, r] = [0, 0];
  while (l < left.length || r < right.length) {
    const takesLeft =
      r === right.length ||
      // Safe because both indexes are in bounds here.
      (l < left.length && compare(left[l] as T, right[r] as T) <= 0);
    merged.push((takesLeft ? left[l++] : right[r++]) as T); // Safe for the same reason.
    if (++meter.work < mergeLength) continue;
    meter.work = 0;
    yield undefined;
  }
  return merged;
}
