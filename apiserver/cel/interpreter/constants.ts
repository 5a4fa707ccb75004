// Evaluates what cel-go evaluates when it builds a program: conversions of constants and constant
// regular expressions. An error in one rejects the expression, even in an unreachable branch. Other
// errors, such as `1 / 0`, occur at run time.
import type { Environment, Result } from '../checker/declarations.js';
import { problemOfPattern } from '../checker/literals.js';
import { runtimeName } from '../checker/types.js';
import type { Call, Expression } from '../parser/ast.js';
import { partsOf } from '../parser/ast-children.js';
import { Items } from './collections.js';
import { Failure } from './error-value.js';
import { fits, typeOfValue } from './runtime-type-check.js';
import { conversions } from './constant-folding.js';
import type { Value } from './values.js';

const withPattern: ReadonlySet<string> = new Set(['find', 'findAll', 'matches']);

/** Returns the error that prevents building a program, or undefined if there is none. */
export function programProblem(
  expression: Expression,
  environment: Environment,
): string | undefined {
  const found = constantOf(expression, environment);
  return found instanceof Failure ? found.message : undefined;
}

/**
 * Returns the value of a constant, undefined for a non-constant, or the first error in the subtree.
 */
function constantOf(expression: Expression, environment: Environment): Result | undefined {
  if (expression.type === 'literal') return expression.value;
  const parts: (Value | undefined)[] = [];
  for (const part of partsOf(expression)) {
    const value = constantOf(part, environment);
    if (value instanceof Failure) return value;
    parts.push(value);
  }
  if (expression.type === 'call') return ofCall(expression, parts, environment);
  if (expression.type !== 'list' || expression.optional.size > 0) return undefined;
  const items = parts.filter((value) => value !== undefined);
  return items.length === parts.length ? new Items(items) : undefined;
}

function ofCall(
  { name, target }: Call,
  parts: readonly (Value | undefined)[],
  { functions }: Environment,
): Result | undefined {
  if (withPattern.has(name)) {
    const [, pattern] = parts;
    const problem = typeof pattern === 'string' ? problemOfPattern(pattern) : undefined;
    return problem === undefined ? undefined : new Failure(problem);
  }
  const [given] = parts;
  if (given === undefined || target !== undefined || !conversions.has(name)) return undefined;
  const overload = functions
    .get(name)
    ?.find(({ parameters: [type] }) => type !== undefined && fits(given, type));
  if (overload !== undefined) return overload.run(given);
  const type = runtimeName(typeOfValue(given));
  return new Failure(`no such overload: ${name}(${type})`);
}
