// Turns: a write that has to do with a large object takes many turns of the event loop, one for each of its steps,
// and others are served in between. A small one is done in one turn: its steps take less than a turn costs. When nobody waits for
// the answer any more the next step is not done.
import type { Steps } from '../apimachinery/incremental.js';
import { largeBytes, laterTurn } from '../../runtime/scheduler/yield.js';

export class Turns {
  readonly #call: { readonly signal: AbortSignal };
  #isLarge = false;

  /** `bytes`: size of something that the steps to come work on. `call`: whom they are for; asked for its signal when it is needed. */
  constructor(bytes: number, call: { readonly signal: AbortSignal }) {
    this.#call = call;
    this.expect(bytes);
  }

  expect(bytes: number): void {
    if (bytes > largeBytes) this.#isLarge = true;
  }

  get isLarge(): boolean {
    return this.#isLarge;
  }

  /** Between two steps. */
  next(): Promise<void> | undefined {
    return this.#isLarge ? this.#laterTurn() : undefined;
  }

  async #laterTurn(): Promise<void> {
    await laterTurn();
    this.#call.signal.throwIfAborted();
  }

  async run<T>(steps: Steps<T>): Promise<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (this.#isLarge) await this.#laterTurn();
    }
  }
}
