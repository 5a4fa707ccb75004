// Compiles and evaluates matchConditions. A webhook or policy is skipped if any of them is false.
import { compileCondition } from '../cel/admission-variables.js';
import type { Compiled } from '../cel/environment.js';
import { Pace } from '../cel/compile-budget.js';
import { Failure } from '../cel/interpreter/error-value.js';
import type { JsonObject } from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import { children, text } from '../kinds/validation/field-accessors.js';
import { evaluate, type Values } from './cel-evaluation.js';

export interface Condition {
  readonly name: string;
  readonly expression: string;
  readonly program: Compiled | string;
}

/** `from` is a webhook or the spec of a policy. */
export function* readConditions(from: JsonObject): Steps<readonly Condition[]> {
  const conditions: Condition[] = [];
  const pace = new Pace();
  for (const condition of children(from, 'matchConditions')) {
    const expression = text(condition, 'expression');
    conditions.push({
      name: text(condition, 'name'),
      expression,
      program: compileCondition(expression, from['paramKind'] !== undefined),
    });
    if (pace.isOver(expression)) yield;
  }
  return conditions;
}

/**
 * Returns whether all conditions are true, or an error message if one failed to evaluate and none
 * was false.
 */
export async function holdConditions(
  conditions: readonly Condition[],
  values: Values,
  signal: AbortSignal,
): Promise<boolean | string> {
  const problems: string[] = [];
  for (const { expression, program } of conditions) {
    const outcome = typeof program === 'string' ? program : await evaluate(program, values, signal);
    if (typeof outcome === 'string')
      problems.push(`expression '${expression}' resulted in error: ${outcome}`);
    else if (outcome.result instanceof Failure)
      problems.push(`expression '${expression}' resulted in error: ${outcome.result.message}`);
    else if (outcome.result !== true) return false;
  }
  return problems.length === 0 ? true : problems.join(', ');
}
