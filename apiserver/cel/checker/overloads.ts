// Overload resolution: selects the overloads that match a call's argument types.
import type { Overload } from './declarations.js';
import type { Inference } from './inference.js';
import { isSame, withParts } from './type-params.js';
import { types, type Type } from './types.js';

export interface Chosen {
  readonly overloads: readonly Overload[];
  /** The result type, or `dyn` if the overloads disagree. */
  readonly result: Type;
}

/**
 * Returns the matching overloads, or undefined if there are none. The receiver comes first in
 * `argTypes`.
 */
export function chooseOverloads(
  overloads: readonly Overload[],
  given: readonly Type[],
  isMember: boolean,
  inference: Inference,
): Chosen | undefined {
  const fitting: Overload[] = [];
  let result: Type | undefined;
  for (const overload of overloads) {
    if (overload.isMember !== isMember || overload.parameters.length !== given.length) continue;
    const variables = inference.variables(overload.free.length);
    const mayFit = overload.parameters.every((parameter, index) =>
      inference.mayFit(parameter, given[index] ?? types.dyn),
    );
    if (!mayFit) continue;
    const own = withVariables(overload, variables);
    const fits = inference.try(() =>
      own.parameters.every((parameter, index) =>
        inference.fits(parameter, given[index] ?? types.dyn),
      ),
    );
    if (!fits) continue;
    fitting.push(overload);
    result = result === undefined || isSame(result, own.result) ? own.result : types.dyn;
  }
  return result && { overloads: fitting, result };
}

type Shape = Pick<Overload, 'parameters' | 'result'>;

/** Instantiates a signature for one call, with a fresh variable for each type parameter. */
function withVariables(
  { free, parameters, result }: Overload,
  variable: (index: number) => Type,
): Shape {
  if (free.length === 0) return { parameters, result };
  const variables = free.map((_, index) => variable(index));
  const own = (type: Type): Type =>
    type.kind === 'parameter' ? (variables[free.indexOf(type.name)] ?? type) : withParts(type, own);
  return { parameters: parameters.map(own), result: own(result) };
}
