// The closure that an AST node compiles to, and the context available while compiling it.
import type { CheckedAst } from '../checker/checker-context.ts';
import type { Environment, CelResult } from '../checker/declarations.ts';
import type { Type } from '../checker/types.ts';
import type { Expression } from '../parser/ast.ts';
import type { Frame } from './frame.ts';

export type Evaluator = (frame: Frame) => CelResult;

export interface CompileContext {
  readonly checked: CheckedAst;
  readonly environment: Environment;
  readonly compile: (expression: Expression) => Evaluator;
  /**
   * True when compiling the resumable variant, where each call and loop has a node ID under which
   * its progress is saved.
   */
  readonly isResumable: boolean;
  nextNodeId: number;
  readonly typeOf: (expression: Expression) => Type;
  /** Allocates slots for loop variables while `work` compiles the code in their scope. */
  withSlots: <T>(names: readonly string[], work: (slots: readonly number[]) => T) => T;
}
