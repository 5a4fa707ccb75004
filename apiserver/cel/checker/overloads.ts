// Overload resolution: selects the overloads that match a call's argument types.
import type { Overload } from './declarations.ts';
import type { Inference } from './inference.ts';
import { isSameType, mapTypeParams } from './type-params.ts';
import { types, type Type } from './types.ts';

export interface ResolvedOverloads {
  readonly overloads: readonly Overload[];
  /** The result type, or `dyn` if the overloads disagree. */
  readonly result: Type;
}

/**
 * Returns the matching overloads, or undefined if there are none. The receiver comes first in
 * `argTypes`.
 */
export function resolveOverloads(
  overloads: readonly Overload[],
  argTypes: readonly Type[],
  isMember: boolean,
  inference: Inference,
): ResolvedOverloads | undefined {
  const matching: Overload[] = [];
  let result: Type | undefined;
  for (const overload of overloads) {
    if (overload.isMember !== isMember || overload.parameters.length !== argTypes.length) continue;
    // Variable numbers appear in error messages, so they are reserved even if `mayMatch` is false.
    const variables = inference.variables(overload.typeParams.length);
    const mayMatch = overload.parameters.every((parameter, index) =>
      inference.mayUnify(parameter, argTypes[index] ?? types.dyn),
    );
    if (!mayMatch) continue;
    const instance = instantiate(overload, variables);
    const matches = inference.try(() =>
      instance.parameters.every((parameter, index) =>
        inference.unify(parameter, argTypes[index] ?? types.dyn),
      ),
    );
    if (!matches) continue;
    matching.push(overload);
    result =
      result === undefined || isSameType(result, instance.result) ? instance.result : types.dyn;
  }
  return result && { overloads: matching, result };
}

type InstantiatedSignature = Pick<Overload, 'parameters' | 'result'>;

/** Instantiates a signature for one call, with a fresh variable for each type parameter. */
function instantiate(
  { typeParams, parameters, result }: Overload,
  variable: (index: number) => Type,
): InstantiatedSignature {
  if (typeParams.length === 0) return { parameters, result };
  const variables = typeParams.map((_, index) => variable(index));
  const substitute = (type: Type): Type =>
    type.kind === 'parameter'
      ? (variables[typeParams.indexOf(type.name)] ?? type)
      : mapTypeParams(type, substitute);
  return { parameters: parameters.map(substitute), result: substitute(result) };
}
