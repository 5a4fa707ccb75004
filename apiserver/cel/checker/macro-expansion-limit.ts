// Limits the size of an expression after macro expansion. `a.optMap(v, f)` uses `a` twice, so a
// short expression can expand exponentially. Every pass after type checking relies on this limit.
import { getAstChildren, type Expression } from '../parser/ast.ts';
import type { CelIssue } from '../parser/source.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/**
 * The limit on repeated nodes. The longest allowed expression has about this many without macros.
 */
const maxRepeatedNodes = 100_000;

export const expansionTooLargeIssue: CelIssue = {
  offset: -1,
  message: `expression is too large: macros expand to more than ${maxRepeatedNodes} nodes`,
};

export class MacroExpansionLimit {
  readonly #sizes = new Map<Expression, number>();
  #repeatedNodes = 0;

  get isTooLarge(): boolean {
    return this.#repeatedNodes > maxRepeatedNodes;
  }

  /** Records one more use of a shared node. */
  repeat(expression: Expression): void {
    this.#repeatedNodes += this.#sizeOf(expression);
  }

  #sizeOf(expression: Expression): number {
    return getOrCompute(this.#sizes, expression, () =>
      getAstChildren(expression).reduce((sum, child) => sum + this.#sizeOf(child), 1),
    );
  }
}
