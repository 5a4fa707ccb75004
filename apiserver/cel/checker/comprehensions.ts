// Type-checks comprehensions.
import type { Loop } from '../parser/ast.js';
import type { Checking } from './checker-context.js';
import { isDynamic, types, type Type } from './types.js';

export function ofLoop(loop: Loop, checking: Checking): Type {
  const { accumulator, condition, range, result, second, start, step, variable } = loop;
  const turns = turnsOf(checking.typeOf(range), range.at, second !== undefined, checking);
  const made = checking.typeOf(start);
  return checking.scopes.loops.within([[accumulator, made]], () => {
    const names = second === undefined ? [variable] : [variable, second];
    const variables = names.map((name, index) => [name, turns[index] ?? types.dyn] as const);
    checking.scopes.loops.within(variables, () => {
      checking.expect(types.bool, checking.typeOf(condition), condition.at);
      checking.expect(made, checking.typeOf(step), step.at);
    });
    return checking.inference.settled(checking.typeOf(result));
  });
}

/**
 * Returns the types of a comprehension's variables. A single variable takes list items or map keys.
 * With two, the first takes the index or key and the second the value.
 */
function turnsOf(
  range: Type,
  at: number,
  isPair: boolean,
  checking: Checking,
): readonly [Type, Type?] {
  const type = checking.inference.settled(range);
  if (type.kind === 'list') return isPair ? [types.int, type.item] : [type.item];
  if (type.kind === 'map') return [type.key, type.value];
  if (type.kind === 'parameter') checking.inference.fits(type, types.dyn);
  if (type.kind === 'parameter' || (isDynamic(type) && type !== types.any))
    return [types.dyn, types.dyn];
  const error = checking.mistake(
    at,
    () =>
      `expression of type '${checking.shown(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`,
  );
  return [error, error];
}
