// A long computation is a generator that yields wherever the event loop may run. Its caller decides
// whether it does: see `Scheduler.run` and `runToCompletion`.

/** A step that cannot continue yet may yield a `Pending` promise to wait for. */
export type Incremental<T, Pending = never> = Generator<Pending | undefined, T, undefined>;

export function runToCompletion<T>(steps: Incremental<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Ends unfinished steps, which runs their `finally` blocks and closes what they iterate over. */
export function abandon(steps: Iterator<unknown, unknown>): void {
  steps.return?.();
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
  meter: { work: number },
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
