// Holds the state of one type check. The typing rules record types, overloads and errors here.
import type { Expression } from '../parser/ast.js';
import type { CheckedAst } from './checked-ast.js';
import type { Environment, Overload } from './declarations.js';
import { MacroExpansionLimit, expansionTooLargeIssue } from './macro-expansion-limit.js';
import { Inference } from './inference.js';
import { IssueCollector } from './errors.js';
import { Scopes } from './scopes.js';
import { formatCelType, types, type Type } from './types.js';

type TypingRule = (expression: Expression, context: CheckerContext) => Type;

export class CheckerContext {
  readonly functions: Environment['functions'];
  readonly scopes: Scopes;
  readonly inference = new Inference();
  readonly overloads = new Map<Expression, readonly Overload[]>();
  readonly names = new Map<Expression, string>();
  readonly #rule: TypingRule;
  readonly #issues = new IssueCollector();
  readonly #size = new MacroExpansionLimit();
  readonly #types = new Map<Expression, Type>();
  /** For each node that has errors, their start and end index in the issue list. */
  readonly #issueRanges = new Map<Expression, readonly [number, number]>();

  constructor(environment: Environment, rule: TypingRule) {
    this.functions = environment.functions;
    this.scopes = new Scopes(environment);
    this.#rule = rule;
  }

  /**
   * Checks a node and returns its type. Macro expansion can share a node; it is checked once, but
   * its errors are reported for each use.
   */
  typeOf(expression: Expression): Type {
    const cached = this.#types.get(expression);
    if (cached !== undefined) {
      this.#issues.repeat(...(this.#issueRanges.get(expression) ?? [0, 0]));
      this.#size.repeat(expression);
      return cached;
    }
    const from = this.#issues.all.length;
    const type = this.#rule(expression, this);
    this.#types.set(expression, type);
    const to = this.#issues.all.length;
    if (to > from) this.#issueRanges.set(expression, [from, to]);
    return type;
  }

  /** Records a type error and returns the error type. */
  reportError(at: number, message: () => string): Type {
    this.#issues.add(at, message);
    return types.error;
  }

  expect(expected: Type, type: Type, at: number): boolean {
    const fits = this.inference.try(() => this.inference.unify(expected, type));
    if (!fits) this.reportTypeMismatch(expected, type, at);
    return fits;
  }

  reportTypeMismatch(expected: Type, type: Type, at: number): void {
    this.reportError(
      at,
      () => `expected type '${this.formatType(expected)}' but found '${this.formatType(type)}'`,
    );
  }

  /** Formats a type for an error message. Type variables appear by number, as in cel-go. */
  formatType(type: Type): string {
    return formatCelType(this.inference.withVariableNames(type));
  }

  checkRoot(expression: Expression): CheckedAst {
    const type = this.typeOf(expression);
    const finalize = this.inference.createFinalizer();
    for (const [node, found] of this.#types) this.#types.set(node, finalize(found));
    const { overloads, names } = this;
    const issues = this.#size.isTooLarge ? [expansionTooLargeIssue] : this.#issues.all;
    return { type: finalize(type), types: this.#types, overloads, names, mistakes: issues };
  }
}
