// The `variables` of an admission policy. Each is evaluated lazily and at most once.
import type { Result } from '../../cel/checker/declarations.js';
import type { Evaluation } from '../../cel/environment.js';
import type { PolicyVariable } from '../../cel/policy-expressions.js';
import { Failure } from '../../cel/interpreter/error-value.js';
import { costOfTurn } from '../../cel/interpreter/frame.js';
import { Dictionary, type Value } from '../../cel/interpreter/values.js';
import { fillTurn, laterTurn } from '../../../runtime/scheduler/yield.js';
import { answered, Unanswered, type Values } from '../cel-evaluation.js';

export const overBudget = new Failure('operation cancelled: actual cost limit exceeded');

/**
 * The maximum nesting of variable references. A deeper variable is evaluated separately first, and
 * then the expression is run again.
 */
const depthMax = 30;

export class Variables extends Dictionary {
  readonly #declared: ReadonlyMap<string, PolicyVariable>;
  readonly #values: Values;
  readonly #known = new Map<string, Result>();
  readonly #begun = new Map<string, Evaluation>();
  #depth = 0;
  /** The total cost of the variables evaluated so far. */
  cost = 0;

  constructor(declared: readonly PolicyVariable[], values: Values) {
    super();
    this.#declared = new Map(declared.map((variable) => [variable.name, variable]));
    this.#values = values;
  }

  get size(): number {
    return this.#declared.size;
  }

  get(key: Value): Result | undefined {
    const variable = typeof key === 'string' ? this.#declared.get(key) : undefined;
    if (variable === undefined) return undefined;
    const known = this.#known.get(variable.name);
    if (known !== undefined) return known;
    if (this.#depth === depthMax) throw new Unanswered(this.#later(variable.name));
    this.#depth++;
    try {
      const made = this.#evaluate(variable);
      this.#known.set(variable.name, made);
      return made;
    } finally {
      this.#depth--;
    }
  }

  async #later(name: string): Promise<void> {
    await laterTurn();
    await answered(() => this.get(name));
  }

  keys(): Iterable<string> {
    return this.#declared.keys();
  }

  #evaluate({ name, program }: PolicyVariable): Result {
    const head = `composited variable ${JSON.stringify(name)} fails to`;
    if (typeof program === 'string') return new Failure(`${head} compile: ${program}`);
    const evaluation = this.#begun.get(name) ?? program.begin({ ...this.#values, variables: this });
    // If the evaluation pauses, the referencing expression pauses too and resumes it later.
    this.#begun.set(name, evaluation);
    const outcome = evaluation.run();
    this.#begun.delete(name);
    if (outcome !== 'over budget') {
      this.cost += outcome.cost;
      fillTurn(outcome.cost / costOfTurn);
    }
    const result = outcome === 'over budget' ? overBudget : outcome.result;
    return result instanceof Failure ? new Failure(`${head} evaluate: ${result.message}`) : result;
  }
}
