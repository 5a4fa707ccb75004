// Evaluates a policy's expressions for one request and one param object. They share variables and a
// cost budget.
import type { CelResult } from '../../cel/checker/declarations.ts';
import {
  perCallCostLimit,
  perObjectCostLimit,
  type CompiledExpression,
} from '../../cel/environment.ts';
import type { PolicyVariable } from '../../cel/policy-expressions.ts';
import { CelError } from '../../cel/interpreter/values.ts';
import { evaluate, outOfBudget, overBudget, type CelVariables } from '../cel-evaluation.ts';
import { LazyVariables } from './variables.ts';

/** A messageExpression cannot use the authorizer, directly or through a variable. */
const withoutAuthorizer = (values: CelVariables): CelVariables =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      name.startsWith('authorizer') ? new CelError(`no such attribute(s): ${name}`) : value,
    ]),
  );

export class PolicyEvaluation {
  readonly #declared: readonly PolicyVariable[];
  readonly #inputs: CelVariables;
  readonly #signal: AbortSignal;
  readonly #values: CelVariables;
  /** Built on first use. */
  #messageValues: CelVariables | undefined;
  readonly #variables: LazyVariables[] = [];
  #cost = 0;

  constructor(declared: readonly PolicyVariable[], inputs: CelVariables, signal: AbortSignal) {
    this.#declared = declared;
    this.#inputs = inputs;
    this.#signal = signal;
    this.#values = this.#withVariables(inputs);
  }

  /** A string in place of a program is its compilation error, which becomes the result. */
  run(program: CompiledExpression | string): Promise<CelResult> {
    return this.#run(program, this.#values);
  }

  message(program: CompiledExpression | string): Promise<CelResult> {
    this.#messageValues ??= this.#withVariables(withoutAuthorizer(this.#inputs));
    return this.#run(program, this.#messageValues);
  }

  #withVariables(inputs: CelVariables): CelVariables {
    const variables = new LazyVariables(this.#declared, inputs);
    this.#variables.push(variables);
    return { ...inputs, variables };
  }

  async #run(program: CompiledExpression | string, values: CelVariables): Promise<CelResult> {
    if (typeof program === 'string') return new CelError(program);
    const outcome = await evaluate(program, values, this.#signal);
    this.#cost += outcome === 'over budget' ? perCallCostLimit : outcome.cost;
    const cost = this.#variables.reduce((sum, variables) => sum + variables.cost, this.#cost);
    if (cost > perObjectCostLimit) return outOfBudget;
    return outcome === 'over budget' ? overBudget : outcome.result;
  }
}
