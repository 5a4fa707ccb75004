// Compiles and evaluates matchConditions. A webhook or policy is skipped if any of them is false.
import { compileMatchCondition } from '../cel/admission-variables.ts';
import { perCallCostLimit, type CompiledExpression } from '../cel/environment.ts';
import { CompileBudget } from '../cel/compile-budget.ts';
import { CelError } from '../cel/interpreter/values.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import { getObjects, getString } from '../apimachinery/field-accessors.ts';
import { formatAggregate } from '../apimachinery/api-error.ts';
import type { Resource } from '../kinds/resource.ts';
import {
  evaluate,
  outOfBudget,
  overBudget,
  toConditionVariables,
  type CelVariables,
} from './cel-evaluation.ts';
import type { AdmissionRequest } from './chain.ts';

export interface MatchCondition {
  readonly expression: string;
  /** A string is the compilation error. */
  readonly program: CompiledExpression | string;
}

/** `parent` is a webhook or the spec of a policy. */
export function* compileMatchConditions(
  parent: JsonObject,
): Incremental<readonly MatchCondition[]> {
  const conditions: MatchCondition[] = [];
  const budget = new CompileBudget();
  for (const condition of getObjects(parent, 'matchConditions')) {
    const expression = getString(condition, 'expression');
    conditions.push({
      expression,
      program: compileMatchCondition(expression, parent['paramKind'] !== undefined),
    });
    if (budget.shouldYield(expression)) yield;
  }
  return conditions;
}

/** kube-apiserver's RuntimeCELCostBudgetMatchConditions. */
const maxConditionsCost = 2_500_000;

/**
 * Returns whether all conditions are true, or an error message if one failed to evaluate and none
 * was false. Exceeding their cost budget is an error even after a false condition.
 */
export async function evaluateMatchConditions(
  conditions: readonly MatchCondition[],
  variables: CelVariables,
  request: AdmissionRequest,
  matched: Resource,
): Promise<boolean | string> {
  if (conditions.length === 0) return true;
  const { signal } = request;
  const values = toConditionVariables(variables, request, matched);
  const errors: string[] = [];
  let isMatch = true;
  let totalCost = 0;
  for (const { expression, program } of conditions) {
    const outcome =
      typeof program === 'string'
        ? { result: new CelError(program), cost: 0 }
        : await evaluate(program, values, signal);
    const { result, cost } =
      outcome === 'over budget' ? { result: overBudget, cost: perCallCostLimit } : outcome;
    totalCost += cost;
    if (totalCost > maxConditionsCost) return outOfBudget.message;
    if (result instanceof CelError)
      errors.push(`expression '${expression}' resulted in error: ${result.message}`);
    else if (result !== true) isMatch = false;
  }
  return isMatch && errors.length > 0 ? formatAggregate([...new Set(errors)]) : isMatch;
}
