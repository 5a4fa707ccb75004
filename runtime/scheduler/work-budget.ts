// Helpers for processing many objects without blocking the event loop: bounded concurrency, and a
// budget of a few milliseconds of work per iteration regardless of object size.

import { setImmediate } from 'node:timers';

const maxSteps = 500;
const maxBytes = 1 << 20;

/**
 * A budget of steps and bytes per event loop iteration. Callers that share it resume in FIFO order.
 */
export class WorkBudget {
  #steps = 0;
  #bytes = 0;
  readonly #waiting: (() => void)[] = [];
  #isWaking = false;

  /** Charges one step of `bytes`. If the budget is spent, it first waits for a later iteration. */
  async step(bytes = 0): Promise<void> {
    while (!this.take(bytes)) await this.next();
  }

  /**
   * The synchronous form of `step`. If it returns false, the caller awaits `next()` and retries.
   */
  take(bytes = 0): boolean {
    if (this.#isFull) return false;
    this.#steps += 1;
    this.#bytes += bytes;
    return true;
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!this.#isWaking) this.#wakeLater();
    });
  }

  get #isFull(): boolean {
    return this.#steps >= maxSteps || this.#bytes >= maxBytes;
  }

  #wakeLater(): void {
    this.#isWaking = true;
    setImmediate(() => {
      this.#steps = 0;
      this.#bytes = 0;
      void this.#wake();
    });
  }

  /** Resumes waiters one at a time while budget remains. */
  async #wake(): Promise<void> {
    while (!this.#isFull && this.#waiting.length > 0) {
      this.#waiting.shift()?.();
      await Promise.resolve();
    }
    this.#isWaking = false;
    if (this.#waiting.length > 0) this.#wakeLater();
  }
}

export const nextIteration = (): Promise<void> => new Promise(setImmediate);

/** Enough to fill the store's write batches, but few enough to let other writes interleave. */
export const defaultConcurrency = 64;

/**
 * Runs `work` on the items with bounded concurrency. After the first failure, no new item starts,
 * and the error is thrown once the running ones have finished.
 */
export async function inParallel<T>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<void>,
  concurrency: number = defaultConcurrency,
): Promise<void> {
  const rest = iteratorOf(items);
  let hasFailed = false;
  const worker = async (): Promise<void> => {
    while (!hasFailed) {
      const next = await rest.next();
      if (next.done === true) return;
      await work(next.value);
    }
  };
  const guardedWorker = (): Promise<void> =>
    worker().catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  const done = await Promise.allSettled(Array.from({ length: concurrency }, guardedWorker));
  for (const result of done) if (result.status === 'rejected') throw result.reason;
}

const iteratorOf = <T>(items: Iterable<T> | AsyncIterable<T>): AsyncIterator<T> | Iterator<T> =>
  Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]();
