// The result of type-checking an expression. It is the input to cost estimation and compilation.
import type { Expression } from '../parser/ast.js';
import type { CelIssue } from '../parser/source.js';
import type { Overload } from './declarations.js';
import type { Type } from './types.js';

export interface CheckedAst {
  readonly type: Type;
  readonly types: ReadonlyMap<Expression, Type>;
  /** The candidate overloads of each call. There are several if an argument's type is dynamic. */
  readonly overloads: ReadonlyMap<Expression, readonly Overload[]>;
  /**
   * The nodes that resolve as a single qualified name, such as `a.b.c`: a variable, a type, or the
   * target of a call to a namespaced function.
   */
  readonly names: ReadonlyMap<Expression, string>;
  readonly mistakes: readonly CelIssue[];
}
