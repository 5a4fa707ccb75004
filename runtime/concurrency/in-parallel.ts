// Processes many items with bounded concurrency.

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
  const failure = done.find((result) => result.status === 'rejected');
  if (!failure) return;
  await rest.return?.();
  throw failure.reason;
}

const iteratorOf = <T>(items: Iterable<T> | AsyncIterable<T>): AsyncIterator<T> | Iterator<T> =>
  Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]();
