// Declarations of the variables, functions and type names that an expression may use. A library is
// a table of functions; an environment combines libraries.
import type { CelError, CelValue } from '../interpreter/values.ts';
import { parseSignature, type Signature } from './signature.ts';
import type { Type } from './types.ts';

export type CelResult = CelValue | CelError;

/** Implements an overload. The interpreter only passes arguments that match its signature. */
// oxlint-disable-next-line typescript/no-explicit-any -- each implementation names the types of its signature
export type Implementation = (...args: any[]) => CelResult;

export interface Overload extends Signature {
  /** cel-go's overload ID. The cost tables are keyed by it. */
  readonly id: string;
  readonly run: Implementation;
}

export type Library = Readonly<Record<string, readonly Overload[]>>;

export const overload = (id: string, signatureText: string, run: Implementation): Overload => ({
  id,
  ...parseSignature(signatureText),
  run,
});

/** Declares an overload for the type checker. The interpreter implements it directly. */
export const declareOnly = (id: string, signature: string): Overload =>
  overload(id, signature, () => null);

export interface Environment {
  readonly variables: ReadonlyMap<string, Type>;
  readonly functions: ReadonlyMap<string, readonly Overload[]>;
  /** Resolves a type name such as `int`, `google.protobuf.Timestamp` or `Object.spec`. */
  readonly resolveTypeName: (name: string) => Type | undefined;
}

/** Merges libraries. Overloads of functions with the same name are concatenated. */
export function mergeLibraries(libraries: readonly Library[]): Map<string, readonly Overload[]> {
  const functions = new Map<string, readonly Overload[]>();
  for (const library of libraries)
    for (const [name, overloads] of Object.entries(library))
      functions.set(name, [...(functions.get(name) ?? []), ...overloads]);
  return functions;
}
