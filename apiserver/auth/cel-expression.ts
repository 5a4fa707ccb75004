// Evaluates the CEL expressions in authentication and authorization configuration files.
import { evaluate, type CompiledExpression } from '../cel/environment.ts';
import { CelError, type CelValue } from '../cel/interpreter/values.ts';
import { runIncrementally } from '../../runtime/scheduler/yield.ts';

export interface AuthExpression {
  readonly expression: string;
  readonly program: CompiledExpression;
}

/** @throws Error if the evaluation fails or exceeds the cost limit. */
export async function evaluateAuthExpression(
  { expression, program }: AuthExpression,
  variables: Parameters<CompiledExpression['startEvaluation']>[0],
): Promise<CelValue> {
  const outcome = await runIncrementally(evaluate(program.startEvaluation(variables)));
  const result =
    outcome === 'over budget'
      ? new CelError('operation cancelled: actual cost limit exceeded')
      : outcome.result;
  if (!(result instanceof CelError)) return result;
  throw new Error(`expression '${expression}' resulted in error: ${result.message}`);
}
