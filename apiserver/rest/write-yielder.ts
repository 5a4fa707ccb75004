// Runs the stages of a write. A small write runs them all synchronously, unless one has to wait. A
// large write yields to the event loop between them, and stops if the request was aborted.
import type { Incremental } from '../apimachinery/incremental.ts';
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { largeObjectBytes, yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

/**
 * One stage of a write. It returns a promise only if it has to wait, for example for a webhook.
 * Work that grows with the object is written as a generator.
 */
export type Stage<State> = (state: State) => MaybePromise<void> | Incremental<void>;

export class WriteYielder {
  readonly #request: { readonly signal: AbortSignal };
  #isLarge = false;

  /** `bytes` is the size of the object. `request.signal` is read lazily. */
  constructor(bytes: number, request: { readonly signal: AbortSignal }) {
    this.#request = request;
    this.expect(bytes);
  }

  get isLarge(): boolean {
    return this.#isLarge;
  }

  /** Reports that the object may reach this size. */
  expect(bytes: number): void {
    if (bytes > largeObjectBytes) this.#isLarge = true;
  }

  /** Call between two steps. Returns undefined if there is no need to yield. */
  next(): Promise<void> | undefined {
    return this.#isLarge ? this.#yield() : undefined;
  }

  /** Runs the stages in order, starting at index `from`. Returns undefined if none had to wait. */
  runStages<State>(
    stages: readonly Stage<State>[],
    state: State,
    from = 0,
  ): Promise<void> | undefined {
    for (let at = from; at < stages.length; at++) {
      const result = stages[at]?.(state);
      const pending = isIncremental(result) ? this.run(result) : result;
      if (pending instanceof Promise || this.#isLarge)
        return this.#resume(pending, () => this.runStages(stages, state, at + 1));
    }
    return undefined;
  }

  /** Runs the steps synchronously for as long as the object is not known to be large. */
  run<T>(steps: Incremental<T>): MaybePromise<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (this.#isLarge) return this.#runInSlices(steps);
    }
  }

  async #runInSlices<T>(steps: Incremental<T>): Promise<T> {
    for (;;) {
      await this.#yield();
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  }

  async #resume(pending: MaybePromise<void>, rest: () => MaybePromise<void>): Promise<void> {
    await pending;
    if (this.#isLarge) await this.#yield();
    return rest();
  }

  async #yield(): Promise<void> {
    await yieldToEventLoop();
    this.#request.signal.throwIfAborted();
  }
}

const isIncremental = (result: ReturnType<Stage<never>>): result is Incremental<void> =>
  typeof result === 'object' && Symbol.iterator in result;
