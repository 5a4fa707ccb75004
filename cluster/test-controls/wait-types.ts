// The public types of the waits that wait-for.ts implements.
import type { ObjectRef, Stored } from '../../apiserver/apimachinery/local-client-types.ts';
import type { Duration } from '../../apiserver/apimachinery/test-control-types.ts';

/** The default type of an awaited object, so that `object.status` compiles without a type. */
// oxlint-disable-next-line typescript/no-explicit-any -- a test asserts the fields that it reads
export type UntypedObject = Record<string, any>;

/** The methods of a cluster that wait for a state. */
export interface Waits {
  /**
   * Waits until the object exists and satisfies `predicate`, and returns it. The predicate runs
   * after every change, and an exception or `undefined` counts as false.
   * @param timeoutMs The time to wait. Default: 4 seconds.
   * @throws Error on timeout, showing the object, its field managers and its Events.
   * @example
   *   await cluster.until(pod, ({ metadata }) => metadata.labels?.ready === 'true');
   */
  until<T extends object = UntypedObject>(
    ref: ObjectRef,
    predicate?: (object: Stored<T>) => unknown,
    timeoutMs?: Duration,
  ): Promise<Stored<T>>;
  /**
   * Waits until the object exists and `assertion` passes, and returns it. The function fails if it
   * throws or returns a falsy value. `undefined` passes only if the function has called the `expect`
   * of Jest or Vitest, so return `true` after other assertions, such as those of node:assert.
   * @param timeoutMs The time to wait. Default: 4 seconds.
   * @throws Error on timeout, with the assertion's last message and the report of `until`.
   * @example
   *   await cluster.eventually(website, ({ status }) => expect(status.phase).toBe('Ready'));
   */
  eventually<T extends object = UntypedObject>(
    ref: ObjectRef,
    assertion: (object: Stored<T>) => unknown,
    timeoutMs?: Duration,
  ): Promise<Stored<T>>;
  /**
   * Repeats `assertion` until it passes.
   * @example
   *   await cluster.eventually(() => expect(cluster.requests({ verb: 'watch' })).toHaveLength(2));
   */
  eventually(assertion: () => unknown, timeoutMs?: Duration): Promise<void>;
  /**
   * Waits until the object no longer exists.
   * @param timeoutMs The time to wait. Default: 4 seconds.
   * @throws Error on timeout, showing the object, its field managers and its Events.
   */
  untilGone(ref: ObjectRef, timeoutMs?: Duration): Promise<void>;
}
