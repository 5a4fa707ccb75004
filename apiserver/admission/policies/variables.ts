// The `variables` of an admission policy. Each is evaluated lazily and at most once.
import type { CelResult } from '../../cel/checker/declarations.ts';
import type { Evaluation } from '../../cel/environment.ts';
import type { PolicyVariable } from '../../cel/policy-expressions.ts';
import { CelError, CelMap, type CelValue } from '../../cel/interpreter/values.ts';
import { costPerTimeSlice } from '../../cel/interpreter/frame.ts';
import { chargeIteration, yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import {
  runUntilComplete,
  overBudget,
  PendingResultError,
  type CelVariables,
} from '../cel-evaluation.ts';

/**
 * The maximum nesting of variable references. A deeper variable is evaluated separately first, and
 * then the expression is run again.
 */
const maxDepth = 30;

export class LazyVariables extends CelMap {
  readonly #declared: ReadonlyMap<string, PolicyVariable>;
  readonly #values: CelVariables;
  readonly #results = new Map<string, CelResult>();
  readonly #inProgress = new Map<string, Evaluation>();
  #depth = 0;
  /** The total cost of the variables evaluated so far. */
  cost = 0;

  constructor(declared: readonly PolicyVariable[], values: CelVariables) {
    super();
    this.#declared = new Map(declared.map((variable) => [variable.name, variable]));
    this.#values = values;
  }

  get size(): number {
    return this.#declared.size;
  }

  get(key: CelValue): CelResult | undefined {
    const variable = typeof key === 'string' ? this.#declared.get(key) : undefined;
    if (variable === undefined) return undefined;
    const cached = this.#results.get(variable.name);
    if (cached !== undefined) return cached;
    if (this.#depth === maxDepth) throw new PendingResultError(this.#evaluateLater(variable.name));
    this.#depth++;
    try {
      const result = this.#evaluate(variable);
      this.#results.set(variable.name, result);
      return result;
    } finally {
      this.#depth--;
    }
  }

  async #evaluateLater(name: string): Promise<void> {
    await yieldToEventLoop();
    await runUntilComplete(() => this.get(name));
  }

  keys(): Iterable<string> {
    return this.#declared.keys();
  }

  #evaluate({ name, program }: PolicyVariable): CelResult {
    const prefix = `composited variable ${JSON.stringify(name)} fails to`;
    if (typeof program === 'string') return new CelError(`${prefix} compile: ${program}`);
    const evaluation =
      this.#inProgress.get(name) ?? program.startEvaluation({ ...this.#values, variables: this });
    // If the evaluation pauses, the referencing expression pauses too and resumes it later.
    this.#inProgress.set(name, evaluation);
    const outcome = evaluation.run();
    this.#inProgress.delete(name);
    if (outcome !== 'over budget') {
      this.cost += outcome.cost;
      chargeIteration(outcome.cost / costPerTimeSlice);
    }
    const result = outcome === 'over budget' ? overBudget : outcome.result;
    return result instanceof CelError
      ? new CelError(`${prefix} evaluate: ${result.message}`)
      : result;
  }
}
