// Holds the state of one type check. The typing rules record types, overloads and errors here.
import type { Expression } from '../parser/ast.js';
import type { Checked } from './checked-ast.js';
import type { Environment, Overload } from './declarations.js';
import { ExpandedSize, tooLarge } from './macro-expansion-limit.js';
import { Inference } from './inference.js';
import { Mistakes } from './errors.js';
import { Scopes } from './scopes.js';
import { shownType, types, type Type } from './types.js';

type Rule = (expression: Expression, checking: Checking) => Type;

export class Checking {
  readonly functions: Environment['functions'];
  readonly scopes: Scopes;
  readonly inference = new Inference();
  readonly overloads = new Map<Expression, readonly Overload[]>();
  readonly names = new Map<Expression, string>();
  readonly #rule: Rule;
  readonly #mistakes = new Mistakes();
  readonly #size = new ExpandedSize();
  readonly #types = new Map<Expression, Type>();
  /** For each node that has errors, their start and end index in the issue list. */
  readonly #wrong = new Map<Expression, readonly [number, number]>();

  constructor(environment: Environment, rule: Rule) {
    this.functions = environment.functions;
    this.scopes = new Scopes(environment);
    this.#rule = rule;
  }

  /**
   * Checks a node and returns its type. Macro expansion can share a node; it is checked once, but
   * its errors are reported for each use.
   */
  typeOf(expression: Expression): Type {
    const known = this.#types.get(expression);
    if (known !== undefined) {
      this.#mistakes.repeat(...(this.#wrong.get(expression) ?? [0, 0]));
      this.#size.repeat(expression);
      return known;
    }
    const from = this.#mistakes.all.length;
    const type = this.#rule(expression, this);
    this.#types.set(expression, type);
    const to = this.#mistakes.all.length;
    if (to > from) this.#wrong.set(expression, [from, to]);
    return type;
  }

  /** Records a type error and returns the error type. */
  mistake(at: number, message: () => string): Type {
    this.#mistakes.add(at, message);
    return types.error;
  }

  expect(wanted: Type, type: Type, at: number): boolean {
    const fits = this.inference.try(() => this.inference.fits(wanted, type));
    if (!fits) this.unexpected(wanted, type, at);
    return fits;
  }

  unexpected(wanted: Type, type: Type, at: number): void {
    this.mistake(at, () => `expected type '${this.shown(wanted)}' but found '${this.shown(type)}'`);
  }

  /** Formats a type for an error message. Type variables appear by number, as in cel-go. */
  shown(type: Type): string {
    return shownType(this.inference.named(type));
  }

  checked(expression: Expression): Checked {
    const type = this.typeOf(expression);
    const closed = this.inference.closer();
    for (const [part, found] of this.#types) this.#types.set(part, closed(found));
    const { overloads, names } = this;
    const mistakes = this.#size.isTooLarge ? [tooLarge] : this.#mistakes.all;
    return { type: closed(type), types: this.#types, overloads, names, mistakes };
  }
}
