// Limits the size of an expression after macro expansion. `a.optMap(v, f)` uses `a` twice, so a
// short expression can expand exponentially. Every pass after type checking relies on this limit.
import type { Expression } from '../parser/ast.js';
import { partsOf } from '../parser/ast-children.js';
import type { Mistake } from '../parser/source.js';

/**
 * The limit on repeated nodes. The longest allowed expression has about this many without macros.
 */
const partsMax = 100_000;

export const tooLarge: Mistake = {
  at: -1,
  message: `expression is too large: macros expand to more than ${partsMax} nodes`,
};

export class ExpandedSize {
  readonly #sizes = new Map<Expression, number>();
  #parts = 0;

  get isTooLarge(): boolean {
    return this.#parts > partsMax;
  }

  /** Records one more use of a shared node. */
  repeat(expression: Expression): void {
    this.#parts += this.#sizeOf(expression);
  }

  #sizeOf(expression: Expression): number {
    const known = this.#sizes.get(expression);
    if (known !== undefined) return known;
    const size = partsOf(expression).reduce((sum, part) => sum + this.#sizeOf(part), 1);
    this.#sizes.set(expression, size);
    return size;
  }
}
