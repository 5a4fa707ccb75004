// Evaluates a policy's expressions for one request and one param object. They share variables and a
// cost budget.
import type { Result } from '../../cel/checker/declarations.js';
import { callCostMax, objectCostMax, type Compiled } from '../../cel/environment.js';
import type { PolicyVariable } from '../../cel/policy-expressions.js';
import { Failure } from '../../cel/interpreter/error-value.js';
import { evaluate, type Values } from '../cel-evaluation.js';
import { overBudget, Variables } from './variables.js';

export const outOfBudget = new Failure(
  'validation failed due to running out of cost budget, no further validation rules will be run',
);

/** A messageExpression cannot use the authorizer, directly or through a variable. */
const withoutAuthorizer = (values: Values): Values =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      name.startsWith('authorizer') ? new Failure(`no such attribute(s): ${name}`) : value,
    ]),
  );

export class Evaluation {
  readonly #declared: readonly PolicyVariable[];
  readonly #given: Values;
  readonly #signal: AbortSignal;
  readonly #values: Values;
  /** Built on first use. */
  #valuesOfMessages: Values | undefined;
  readonly #variables: Variables[] = [];
  #cost = 0;

  constructor(declared: readonly PolicyVariable[], given: Values, signal: AbortSignal) {
    this.#declared = declared;
    this.#given = given;
    this.#signal = signal;
    this.#values = this.#withVariables(given);
  }

  run(program: Compiled | string): Promise<Result> {
    return this.#run(program, this.#values);
  }

  message(program: Compiled | string): Promise<Result> {
    this.#valuesOfMessages ??= this.#withVariables(withoutAuthorizer(this.#given));
    return this.#run(program, this.#valuesOfMessages);
  }

  #withVariables(given: Values): Values {
    const variables = new Variables(this.#declared, given);
    this.#variables.push(variables);
    return { ...given, variables };
  }

  async #run(program: Compiled | string, values: Values): Promise<Result> {
    if (typeof program === 'string') return new Failure(program);
    const outcome = await evaluate(program, values, this.#signal);
    this.#cost += outcome === 'over budget' ? callCostMax : outcome.cost;
    const cost = this.#variables.reduce((sum, variables) => sum + variables.cost, this.#cost);
    if (cost > objectCostMax) return outOfBudget;
    return outcome === 'over budget' ? overBudget : outcome.result;
  }
}
