// Type-checks comprehensions.
import type { Comprehension } from '../parser/ast.js';
import type { CheckerContext } from './checker-context.js';
import { isDynOrError, types, type Type } from './types.js';

export function checkComprehension(loop: Comprehension, context: CheckerContext): Type {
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
