// The CEL type checker. Assigns a type to every AST node and reports type errors. Each kind of node
// has one typing rule; `Inference` solves for the types that are not declared.
import { typeOfValue } from '../interpreter/runtime-type-check.ts';
import type { Expression, Comprehension } from '../parser/ast.ts';
import { checkCall } from './calls.ts';
import { CheckerContext, type CheckedAst } from './checker-context.ts';
import type { Environment } from './declarations.ts';
import { checkList, checkMap, checkObject } from './aggregate-literals.ts';
import { checkIdentifier, checkSelect } from './select.ts';
import { type Type, isDynOrError, types } from './types.ts';

export const typeCheck = (expression: Expression, environment: Environment): CheckedAst =>
  new CheckerContext(environment, checkNode).checkRoot(expression);

function checkNode(expression: Expression, context: CheckerContext): Type {
  switch (expression.type) {
    case 'literal':
      return typeOfValue(expression.value);
    case 'identifier':
      return checkIdentifier(expression, context);
    case 'select':
      return checkSelect(expression, context);
    case 'call':
      return checkCall(expression, context);
    case 'list':
      return checkList(expression, context);
    case 'map':
      return checkMap(expression, context);
    case 'object':
      return checkObject(expression, context);
    case 'loop':
      return checkComprehension(expression, context);
  }
}

function checkComprehension(loop: Comprehension, context: CheckerContext): Type {
  const { accumulator, condition, range, result, second, start, step, variable } = loop;
  const variableTypes = iterationTypes(
    context.typeOf(range),
    range.offset,
    second !== undefined,
    context,
  );
  const accumulatorType = context.typeOf(start);
  return context.scopes.loops.within([[accumulator, accumulatorType]], () => {
    const names = second === undefined ? [variable] : [variable, second];
    const variables = names.map(
      (name, index) => [name, variableTypes[index] ?? types.dyn] as const,
    );
    context.scopes.loops.within(variables, () => {
      context.expect(types.bool, context.typeOf(condition), condition.offset);
      context.expect(accumulatorType, context.typeOf(step), step.offset);
    });
    return context.inference.substitute(context.typeOf(result));
  });
}

/**
 * Returns the types of a comprehension's variables. A single variable takes list items or map keys.
 * With two, the first takes the index or key and the second the value.
 */
function iterationTypes(
  range: Type,
  offset: number,
  isPair: boolean,
  context: CheckerContext,
): readonly [Type, Type?] {
  const type = context.inference.substitute(range);
  if (type.kind === 'list') return isPair ? [types.int, type.item] : [type.item];
  if (type.kind === 'map') return [type.key, type.value];
  if (type.kind === 'parameter') context.inference.unify(type, types.dyn);
  if (type.kind === 'parameter' || (isDynOrError(type) && type !== types.any))
    return [types.dyn, types.dyn];
  const error = context.reportError(
    offset,
    () =>
      `expression of type '${context.formatType(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`,
  );
  return [error, error];
}
