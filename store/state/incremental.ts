// Long work in slices: a generator that yields wherever others may have their turn of the event loop. Who drives it decides
// whether they get it. Effort is counted, not measured, so that every member and every run of the simulation makes the same
// slices; one unit is about one visit of the key index (0.1 µs).

export type Steps<T> = Generator<undefined, T, undefined>;

/** What one turn of the event loop may spend: a few milliseconds. */
export const turnEffortDefault = 30_000;

/** Of reading or writing one row, besides its visit. */
export const rowEffort = (valueBytes: number): number => 50 + valueBytes / 200;

/** What this turn has spent so far: operations that run one behind the other share it. */
export interface Spent {
  effort: number;
}

/** After something that took `effort`: yields when that fills the turn. */
export function* spend(spent: Spent, effort: number, effortMax: number): Steps<void> {
  spent.effort += effort;
  if (spent.effort < effortMax) return;
  spent.effort = 0;
  yield undefined;
}

/** All of it in this turn. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Runs a task after the current turn of the event loop. */
export type Defer = (task: () => void) => void;

/** Shares the turns: of all tasks given to it one runs in each, in the order they came. */
export function oneATurn(defer: Defer): Defer {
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

/** A slice a turn. `check` throws when it is not to go on. */
export async function inTurns<T>(
  steps: Steps<T>,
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

/** As toSorted(), stable. */
export function* sortInSteps<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Steps<readonly T[]> {
  if (items.length <= runLength) return items.toSorted(compare);
  let runs: (readonly T[])[] = [];
  for (let from = 0; from < items.length; from += runLength) {
    runs.push(items.slice(from, from + runLength).sort(compare));
    yield undefined;
  }
  // Short runs take their turns together.
  const spent = { effort: 0 };
  while (runs.length > 1) {
    const merged: (readonly T[])[] = [];
    for (let at = 0; at < runs.length; at += 2)
      merged.push(yield* merge(runs[at] ?? [], runs[at + 1] ?? [], compare, spent));
    runs = merged;
  }
  return runs[0] ?? [];
}

function* merge<T>(
  left: readonly T[],
  right: readonly T[],
  compare: (a: T, b: T) => number,
  spent: Spent,
): Steps<readonly T[]> {
  const merged: T[] = [];
  let [l, r] = [0, 0];
  while (l < left.length || r < right.length) {
    const takesLeft =
      r === right.length ||
      // as: both indices are within their lists here
      (l < left.length && compare(left[l] as T, right[r] as T) <= 0);
    merged.push((takesLeft ? left[l++] : right[r++]) as T); // as: see above
    if (++spent.effort < mergeLength) continue;
    spent.effort = 0;
    yield undefined;
  }
  return merged;
}
