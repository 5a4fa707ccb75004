// Cooperative scheduling for request handlers. The state is per process, like the event loop.
//
// `yieldToEventLoop` separates passes over large objects, and one such pass runs per iteration
// across all requests. `yieldIfOverBudget` does the same for many small objects, and
// `chargeIteration` for work that is measured by cost.
import { setImmediate } from 'node:timers';

/** A pass over more bytes than this gets its own event loop iteration. */
export const largeBytes = 64 * 1024;

interface Waiting {
  readonly bytes: number;
  readonly go: () => void;
}
const waiting: Waiting[] = [];

/** Resolves in a later event loop iteration. `bytes` is the size of the work that follows. */
export const laterTurn = (bytes = largeBytes): Promise<void> =>
  new Promise((go) => {
    if (waiting.push({ bytes, go }) === 1) setImmediate(skipTurn);
  });

/** An immediate scheduled during the poll phase runs in the same iteration, so two are needed. */
const skipTurn = (): void => {
  setImmediate(giveTurn);
};

function giveTurn(): void {
  filled = 0;
  let bytes = 0;
  for (let next = waiting[0]; next !== undefined; next = waiting[0]) {
    bytes += next.bytes;
    if (bytes > largeBytes && bytes > next.bytes) break;
    waiting.shift();
    next.go();
  }
  if (waiting.length > 0) setImmediate(giveTurn);
}

let sharedBytes = 0;

/**
 * Call before processing `bytes`. Returns undefined to proceed now, or a promise once this
 * iteration's total exceeds `largeObjectBytes`. Large objects are exempt, because they yield
 * separately.
 */
export function shareTurn(bytes: number): Promise<void> | undefined {
  if (bytes === 0 || bytes > largeBytes) return undefined;
  if (sharedBytes === 0) setImmediate(endSharing);
  sharedBytes += bytes;
  return sharedBytes > largeBytes ? laterTurn(bytes) : undefined;
}

const endSharing = (): void => {
  sharedBytes = 0;
};

/** The fraction of the current iteration's budget that has been used. */
let filled = 0;

/** Charges a fraction of this iteration's budget. Returns true if the budget is exhausted. */
export function fillTurn(part: number): boolean {
  if (filled === 0) setImmediate(emptyTurn);
  filled += part;
  return filled > 1;
}

const emptyTurn = (): void => {
  filled = 0;
};

/** Incremental work. A step may yield a promise to wait for instead of the next iteration. */
export type WaitingSteps<T> = Generator<Promise<void> | undefined, T, undefined>;

/** Runs each step in its own iteration. Rejects with the signal's reason if the signal aborts. */
export async function inLaterTurns<T>(steps: WaitingSteps<T>, signal?: AbortSignal): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value === undefined) fillTurn(1);
    await (step.value ?? laterTurn());
  }
}

/**
 * Runs the first step synchronously, since it is usually the only one. `waiter.signal` aborts the
 * rest.
 */
export function nowOrInLaterTurns<T>(
  steps: WaitingSteps<T>,
  waiter?: { readonly signal: AbortSignal },
): T | Promise<T> {
  const first = steps.next();
  if (first.done === true) return first.value;
  return (first.value ?? laterTurn()).then(() => inLaterTurns(steps, waiter?.signal));
}
