// Declarations of the variables, functions and type names that an expression may use. A library is
// a table of functions; an environment combines libraries.
import type { Failure } from '../interpreter/error-value.js';
import type { Value } from '../interpreter/values.js';
import { signature, type Signature } from './signature.js';
import type { Type } from './types.js';

export type Result = Value | Failure;

/** Implements an overload. The interpreter only passes arguments that match its signature. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- each implementation names the types of its signature
export type Implementation = (...args: any[]) => Result;

export interface Overload extends Signature {
  /** cel-go's overload ID. The cost tables are keyed by it. */
  readonly id: string;
  readonly run: Implementation;
}

export type Library = Readonly<Record<string, readonly Overload[]>>;

export const overload = (id: string, text: string, run: Implementation): Overload => ({
  id,
  ...signature(text),
  run,
});

export interface Environment {
  readonly variables: ReadonlyMap<string, Type>;
  readonly functions: ReadonlyMap<string, readonly Overload[]>;
  /** Resolves a type name such as `int`, `google.protobuf.Timestamp` or `Object.spec`. */
  readonly typeNamed: (name: string) => Type | undefined;
}

/** Merges libraries. Overloads of functions with the same name are concatenated. */
export function functionsOf(libraries: readonly Library[]): Map<string, readonly Overload[]> {
  const functions = new Map<string, readonly Overload[]>();
  for (const library of libraries)
    for (const [name, overloads] of Object.entries(library))
      functions.set(name, [...(functions.get(name) ?? []), ...overloads]);
  return functions;
}
