// Helpers for request-path code that usually finishes synchronously and only sometimes waits.

export type MaybePromise<T> = T | Promise<T>;

/** Calls `next` with the value: immediately, unless the value is a promise. */
export const andThen = <T, R>(
  value: MaybePromise<T>,
  next: (value: T) => MaybePromise<R>,
): MaybePromise<R> => (value instanceof Promise ? value.then(next) : next(value));
