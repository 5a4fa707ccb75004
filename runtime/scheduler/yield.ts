// The costs of common kinds of work, charged to the process's scheduler.
import type { Incremental } from './incremental.ts';
import { scheduler } from './scheduler.ts';

/** A pass over more bytes than this gets its own event-loop iteration. */
export const largeObjectBytes = 64 * 1024;

/** Call before a large step. Resolves in a later event-loop iteration. */
export const yieldToEventLoop = (): Promise<void> => scheduler.yield();

/** Call between the slices of a large response. Queued watch events are sent first. */
export const yieldBeforeRead = (): Promise<void> => scheduler.yieldBeforeRead();

/**
 * Call before parsing and processing `bytes`. Returns undefined to proceed now, or else a promise
 * to await. Large objects are exempt, because they yield before each pass.
 */
export const yieldIfOverBudget = (bytes: number): Promise<void> | undefined =>
  bytes === 0 || bytes > largeObjectBytes
    ? undefined
    : scheduler.admit(bytes / (2 * largeObjectBytes));

/** One budget covers 1,000 items or 2 MiB. */
const itemCost = (bytes: number): number => 1 / 1_000 + bytes / 2 ** 21;

/** Like `yieldIfOverBudget`, for a loop that reads, filters or sends items of any size. */
export const yieldBeforeItem = (bytes = 0): Promise<void> | undefined =>
  scheduler.admit(itemCost(bytes));

/**
 * Returns false if a watch event must be postponed. Events may overdraw the budget, so that the
 * writes of a busy iteration do not delay their own events.
 */
export const tryChargeEvent = (bytes: number): boolean => scheduler.tryCharge(itemCost(bytes), 2);

/** Charges a fraction of the budget. Returns true if the caller should yield. */
export const chargeIteration = (fraction: number): boolean => scheduler.charge(fraction);

/** Returns the result itself if there is only one step. `waiter.signal` is read only otherwise. */
export const runNowOrIncrementally = <T>(
  steps: Incremental<T, Promise<void>>,
  waiter?: { readonly signal: AbortSignal | undefined },
): T | Promise<T> => scheduler.run(steps, waiter && (() => waiter.signal?.throwIfAborted()));

/** Runs each step in its own iteration. Rejects with the signal's reason if the signal aborts. */
export async function runIncrementally<T>(steps: Incremental<T>, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  return runNowOrIncrementally(steps, { signal });
}
