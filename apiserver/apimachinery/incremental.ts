// Steps: long work of pure code in pieces. It yields after each of them; whoever runs it decides what happens in
// between (apiserver/rest/write-yielder.ts).

export type Steps<T> = Generator<undefined, T, undefined>;

/** So many members of a map, or items of a list, are one step. */
export const membersPerStep = 1_000;

/** Does the work now; of many items it is left to `later`, if there is one. */
export function nowOrLater<T>(
  items: readonly T[],
  work: (item: T) => void,
  later: Steps<void>[] | undefined,
): void {
  if (later === undefined || items.length <= membersPerStep) for (const item of items) work(item);
  else later.push(eachInSteps(items, work));
}

/** The same for work that comes in steps itself. */
export function stepsNowOrLater(
  steps: Steps<void>,
  itemsCount: number,
  later: Steps<void>[] | undefined,
): void {
  if (later === undefined || itemsCount <= membersPerStep) atOnce(steps);
  else later.push(steps);
}

/** All steps, with nothing in between. */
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

/** What was left for later. It may leave more, which joins the list. */
export function* takeSteps(later: readonly Steps<void>[]): Steps<void> {
  for (const steps of later) yield* steps;
}

const itemsPerStep = 2_000;

/** A sorted copy; equal items come in any order. Runs as long as a step are sorted, then merged two by two. */
export function* sortInSteps<T extends object>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Steps<readonly T[]> {
  const runs: (readonly T[])[] = [];
  for (let from = 0; from < items.length; from += itemsPerStep) {
    runs.push(items.slice(from, from + itemsPerStep).sort(compare));
    yield;
  }
  // What is merged joins the others: the last run is all of them.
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
