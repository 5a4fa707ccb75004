// Limits the work that all reads together do in one event-loop iteration. Long reads run one slice
// per iteration in round-robin order, and new reads start only while the budget lasts.
import { oneATurn, type Defer } from '../incremental.js';

export class ReadTurns {
  /** Runs one scheduled task per event-loop iteration. */
  readonly defer: Defer;
  readonly #effortMax: number;
  #effort = 0;

  /** @param maxWork the work budget of one iteration. See incremental.ts. */
  constructor(defer: Defer, effortMax: number) {
    this.defer = oneATurn(defer);
    this.#effortMax = effortMax;
  }

  use(effort: number): void {
    this.#effort += effort;
  }

  /**
   * Returns undefined if a long read may start now, or else a promise that resolves when it may.
   * The budget is not reset on every iteration, because that would slow down all short reads. As a
   * result, one read in several hundred waits unnecessarily.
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
