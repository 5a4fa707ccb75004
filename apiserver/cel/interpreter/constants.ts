// Evaluates what cel-go evaluates when it builds a program: conversions of constants and constant
// regular expressions. An error in one rejects the expression, even in an unreachable branch. Other
// errors, such as `1 / 0`, occur at run time.
import type { Environment, CelResult } from '../checker/declarations.ts';
import { regexSyntaxError } from '../checker/literals.ts';
import { runtimeTypeName } from '../checker/types.ts';
import { getAstChildren, type Call, type Expression } from '../parser/ast.ts';
import { ArrayList } from './collections.ts';
import { CelError, type CelValue } from './values.ts';
import { valueMatchesType, typeOfValue } from './runtime-type-check.ts';
import { conversionFunctions } from './constant-folding.ts';

const regexFunctions: ReadonlySet<string> = new Set(['find', 'findAll', 'matches']);

/** Returns the error that prevents building a program, or undefined if there is none. */
export function findInstantiationError(
  expression: Expression,
  environment: Environment,
): string | undefined {
  const found = evaluateConstant(expression, environment);
  return found instanceof CelError ? found.message : undefined;
}

/**
 * Returns the value of a constant, undefined for a non-constant, or the first error in the subtree.
 */
function evaluateConstant(expression: Expression, environment: Environment): CelResult | undefined {
  if (expression.type === 'literal') return expression.value;
  const operands: (CelValue | undefined)[] = [];
  for (const child of getAstChildren(expression)) {
    const value = evaluateConstant(child, environment);
    if (value instanceof CelError) return value;
    operands.push(value);
  }
  if (expression.type === 'call') return evaluateConstantCall(expression, operands, environment);
  if (expression.type !== 'list' || expression.optional.size > 0) return undefined;
  const items = operands.filter((value) => value !== undefined);
  return items.length === operands.length ? new ArrayList(items) : undefined;
}

function evaluateConstantCall(
  { name, target }: Call,
  operands: readonly (CelValue | undefined)[],
  { functions }: Environment,
): CelResult | undefined {
  if (regexFunctions.has(name)) {
    const [, pattern] = operands;
    const problem = typeof pattern === 'string' ? regexSyntaxError(pattern) : undefined;
    return problem === undefined ? undefined : new CelError(problem);
  }
  const [argument] = operands;
  if (argument === undefined || target !== undefined || !conversionFunctions.has(name))
    return undefined;
  const overload = functions
    .get(name)
    ?.find(({ parameters: [type] }) => type !== undefined && valueMatchesType(argument, type));
  if (overload !== undefined) return overload.run(argument);
  const type = runtimeTypeName(typeOfValue(argument));
  return new CelError(`no such overload: ${name}(${type})`);
}
