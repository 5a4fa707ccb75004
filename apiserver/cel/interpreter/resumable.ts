// Runs an evaluation over as many time slices as it needs. Most finish in the first, using the fast
// program, which saves no state. A longer one restarts with the resumable program, which caches
// call results and loop progress so that it can pause after any of them. This works because
// expressions have no side effects, and the work between calls is cheap to repeat.
import type { Outcome, Program } from './program.js';
import { Frame, Keeping, Paused } from './frame.js';
import type { Result } from '../checker/declarations.js';

export class Resumable {
  readonly #program: Program;
  readonly #values: readonly Result[];
  readonly #costMax: number;
  #frame: Frame | undefined;

  constructor(program: Program, values: readonly Result[], costMax: number) {
    this.#program = program;
    this.#values = values;
    this.#costMax = costMax;
  }

  /**
   * Runs one time slice.
   * @throws Paused if it must be called again.
   * @throws CostLimitExceeded if the evaluation exceeds its limit.
   */
  run(): Outcome {
    const frame = this.#frame;
    if (frame !== undefined) return outcomeOf(frame, this.#program.keeping.run);
    const { run, slots } = this.#program.quick;
    try {
      return outcomeOf(new Frame(this.#values, slots, this.#costMax), run);
    } catch (error) {
      if (error instanceof Paused)
        this.#frame = new Frame(
          this.#values,
          this.#program.keeping.slots,
          this.#costMax,
          new Keeping(),
        );
      throw error;
    }
  }
}

function outcomeOf(frame: Frame, run: (frame: Frame) => Result): Outcome {
  const result = Frame.run(frame, run);
  return { result, cost: frame.cost };
}
