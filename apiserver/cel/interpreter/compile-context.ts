// The closure that an AST node compiles to, and the context available while compiling it.
import type { Checked } from '../checker/checked-ast.js';
import type { Environment, Result } from '../checker/declarations.js';
import type { Type } from '../checker/types.js';
import type { Expression } from '../parser/ast.js';
import type { Frame } from './frame.js';

export type Run = (frame: Frame) => Result;

export interface Compiling {
  readonly checked: Checked;
  readonly environment: Environment;
  readonly compile: (expression: Expression) => Run;
  /**
   * True when compiling the resumable variant, where each call and loop has a node ID under which
   * its progress is saved.
   */
  readonly isKeeping: boolean;
  places: number;
  readonly typeOf: (expression: Expression) => Type;
  /** Allocates slots for loop variables while `work` compiles the code in their scope. */
  within: <T>(names: readonly string[], work: (slots: readonly number[]) => T) => T;
}
