// Yields to the event loop between the steps of a large write, and stops if the request was
// aborted. Small writes never yield, because their steps cost less than yielding does.
import type { Incremental } from '../apimachinery/incremental.js';
import { largeObjectBytes, yieldToEventLoop } from '../../runtime/scheduler/yield.js';

export class WriteYielder {
  readonly #call: { readonly signal: AbortSignal };
  #isLarge = false;

  /** `bytes` is the size of the object. `call.signal` is read lazily. */
  constructor(bytes: number, call: { readonly signal: AbortSignal }) {
    this.#call = call;
    this.expect(bytes);
  }

  expect(bytes: number): void {
    if (bytes > largeObjectBytes) this.#isLarge = true;
  }

  get isLarge(): boolean {
    return this.#isLarge;
  }

  /** Call between two steps. Returns undefined if there is no need to yield. */
  next(): Promise<void> | undefined {
    return this.#isLarge ? this.#yield() : undefined;
  }

  async #yield(): Promise<void> {
    await yieldToEventLoop();
    this.#call.signal.throwIfAborted();
  }

  async run<T>(steps: Incremental<T>): Promise<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (this.#isLarge) await this.#yield();
    }
  }
}
