// Limits the work that all reads together do in one event-loop iteration. Long reads run one slice
// per iteration in round-robin order, and new reads start only while the budget lasts.
import { onePerIteration, type Defer } from '../incremental.js';

export class ReadBudget {
  /** Runs one scheduled task per event-loop iteration. */
  readonly defer: Defer;
  readonly #maxWork: number;
  #work = 0;

  /** @param maxWork the work budget of one iteration. See incremental.ts. */
  constructor(defer: Defer, maxWork: number) {
    this.defer = onePerIteration(defer);
    this.#maxWork = maxWork;
  }

  charge(work: number): void {
    this.#work += work;
  }

  /**
   * Returns undefined if a long read may start now, or else a promise that resolves when it may.
   * The budget is not reset on every iteration, because that would slow down all short reads. As a
   * result, one read in several hundred waits unnecessarily.
   */
  whenAvailable(): Promise<void> | undefined {
    if (this.#work < this.#maxWork) return undefined;
    return new Promise((resolve) => {
      this.defer(() => {
        this.#work = 0;
        resolve();
      });
    });
  }
}
