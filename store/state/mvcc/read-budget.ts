// ReadTurns: what all reads take of one turn of the event loop together. Long ones go on one after the other, a slice a turn; of those
// that come at one time only as many begin as fill the turn.
import { oneATurn, type Defer } from '../incremental.js';

export class ReadTurns {
  /** Runs one of its tasks a turn. */
  readonly defer: Defer;
  readonly #effortMax: number;
  #effort = 0;

  /** `effortMax`: of one turn (store/state/incremental.ts). */
  constructor(defer: Defer, effortMax: number) {
    this.defer = oneATurn(defer);
    this.#effortMax = effortMax;
  }

  use(effort: number): void {
    this.#effort += effort;
  }

  /**
   * Undefined: a long read may begin now. Else when it may. Nobody notes when a turn ends, which would cost every short
   * read: one in hundreds waits for a turn in vain.
   */
  next(): Promise<void> | undefined {
    if (this.#effort < this.#effortMax) return undefined;
    return new Promise((resolve) => {
      this.defer(() => {
        this.#effort = 0;
        resolve();
      });
    });
  }
}
