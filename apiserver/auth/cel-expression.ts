// Evaluates the CEL expressions in authentication and authorization configuration files.
import { evaluate, type Compiled } from '../cel/environment.js';
import { Failure } from '../cel/interpreter/error-value.js';
import type { Value } from '../cel/interpreter/values.js';
import { inLaterTurns } from '../../runtime/scheduler/yield.js';

export interface Expressed {
  readonly expression: string;
  readonly program: Compiled;
}

/** @throws Error if the evaluation fails or exceeds the cost limit. */
export async function resultOf(
  { expression, program }: Expressed,
  variables: Parameters<Compiled['begin']>[0],
): Promise<Value> {
  const outcome = await inLaterTurns(evaluate(program.begin(variables)));
  const result =
    outcome === 'over budget'
      ? new Failure('operation cancelled: actual cost limit exceeded')
      : outcome.result;
  if (!(result instanceof Failure)) return result;
  throw new Error(`expression '${expression}' resulted in error: ${result.message}`);
}
