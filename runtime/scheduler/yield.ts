// Cooperative scheduling for request handlers. The state is per process, like the event loop.
//
// `yieldToEventLoop` separates passes over large objects, and one such pass runs per iteration
// across all requests. `yieldIfOverBudget` does the same for many small objects, and
// `chargeIteration` for work that is measured by cost.
import { setImmediate } from 'node:timers';

/** A pass over more bytes than this gets its own event loop iteration. */
export const largeObjectBytes = 64 * 1024;

interface Waiter {
  readonly bytes: number;
  readonly resume: () => void;
}
const waiting: Waiter[] = [];

/** Resolves in a later event loop iteration. `bytes` is the size of the work that follows. */
export const yieldToEventLoop = (bytes = largeObjectBytes): Promise<void> =>
  new Promise((resume) => {
    if (waiting.push({ bytes, resume }) === 1) setImmediate(skipIteration);
  });

/** An immediate scheduled during the poll phase runs in the same iteration, so two are needed. */
const skipIteration = (): void => {
  setImmediate(resumeWaiters);
};

function resumeWaiters(): void {
  usedFraction = 0;
  let bytes = 0;
  for (let next = waiting[0]; next !== undefined; next = waiting[0]) {
    bytes += next.bytes;
    if (bytes > largeObjectBytes && bytes > next.bytes) break;
    waiting.shift();
    next.resume();
  }
  if (waiting.length > 0) setImmediate(resumeWaiters);
}

let sharedBytes = 0;

/**
 * Call before processing `bytes`. Returns undefined to proceed now, or a promise once this
 * iteration's total exceeds `largeObjectBytes`. Large objects are exempt, because they yield
 * separately.
 */
export function yieldIfOverBudget(bytes: number): Promise<void> | undefined {
  if (bytes === 0 || bytes > largeObjectBytes) return undefined;
  if (sharedBytes === 0) setImmediate(resetSharedBytes);
  sharedBytes += bytes;
  return sharedBytes > largeObjectBytes ? yieldToEventLoop(bytes) : undefined;
}

const resetSharedBytes = (): void => {
  sharedBytes = 0;
};

/** The fraction of the current iteration's budget that has been used. */
let usedFraction = 0;

/** Charges a fraction of this iteration's budget. Returns true if the budget is exhausted. */
export function chargeIteration(fraction: number): boolean {
  if (usedFraction === 0) setImmediate(resetUsedFraction);
  usedFraction += fraction;
  return usedFraction > 1;
}

const resetUsedFraction = (): void => {
  usedFraction = 0;
};

/** Incremental work. A step may yield a promise to wait for instead of the next iteration. */
export type AsyncIncremental<T> = Generator<Promise<void> | undefined, T, undefined>;

/** Runs each step in its own iteration. Rejects with the signal's reason if the signal aborts. */
export async function runIncrementally<T>(
  steps: AsyncIncremental<T>,
  signal?: AbortSignal,
): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value === undefined) chargeIteration(1);
    await (step.value ?? yieldToEventLoop());
  }
}

/**
 * Runs the first step synchronously, since it is usually the only one. `waiter.signal` aborts the
 * rest.
 */
export function runNowOrIncrementally<T>(
  steps: AsyncIncremental<T>,
  waiter?: { readonly signal: AbortSignal },
): T | Promise<T> {
  const first = steps.next();
  if (first.done === true) return first.value;
  return (first.value ?? yieldToEventLoop()).then(() => runIncrementally(steps, waiter?.signal));
}
