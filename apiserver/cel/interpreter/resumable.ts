// Runs an evaluation over as many time slices as it needs. Most finish in the first, using the fast
// program, which saves no state. A longer one restarts with the resumable program, which caches
// call results and loop progress so that it can pause after any of them. This works because
// expressions have no side effects, and the work between calls is cheap to repeat.
import type { EvaluationResult, Program } from './program.ts';
import { Frame, ResumeState, Paused } from './frame.ts';
import type { CelResult } from '../checker/declarations.ts';

export class ResumableEvaluation {
  readonly #program: Program;
  readonly #values: readonly CelResult[];
  readonly #maxCost: number;
  #frame: Frame | undefined;

  constructor(program: Program, values: readonly CelResult[], maxCost: number) {
    this.#program = program;
    this.#values = values;
    this.#maxCost = maxCost;
  }

  /**
   * Runs one time slice.
   * @throws Paused if it must be called again.
   * @throws CostLimitExceeded if the evaluation exceeds its limit.
   */
  run(): EvaluationResult {
    const frame = this.#frame;
    if (frame !== undefined) return runFrame(frame, this.#program.resumable.run);
    const { run, slots } = this.#program.fast;
    try {
      return runFrame(new Frame(this.#values, slots, this.#maxCost), run);
    } catch (error) {
      if (!(error instanceof Paused)) throw error;
      const { resumable } = this.#program;
      this.#frame = new Frame(this.#values, resumable.slots, this.#maxCost, new ResumeState());
      throw error;
    }
  }
}

function runFrame(frame: Frame, run: (frame: Frame) => CelResult): EvaluationResult {
  const result = Frame.run(frame, run);
  return { result, cost: frame.cost };
}
