// Holds the state of one type check. The typing rules record types, overloads and errors here.
import type { Expression } from '../parser/ast.ts';
import type { Environment, Overload } from './declarations.ts';
import { MacroExpansionLimit, expansionTooLargeIssue } from './macro-expansion-limit.ts';
import { Inference } from './inference.ts';
import { Scopes } from './scopes.ts';
import { formatCelType, types, type Type } from './types.ts';
import { maxReportedIssues, type CelIssue } from '../parser/source.ts';

/**
 * Larger than the number reported, because an enclosing node's error is found after those of its
 * children but is reported before them. The nesting depth limit bounds how many such errors exist.
 */
const maxRetainedIssues = 10 * maxReportedIssues;

/** Collects type errors, up to the number that could appear in the error message. */
export class IssueCollector {
  readonly all: CelIssue[] = [];
  #maxOffset = -1;

  /** Records an issue. `message` is lazy, because formatting 100,000 messages would be slow. */
  add(offset: number, message: () => string): void {
    // Issues are reported in source order, so a full list still accepts those that come earlier.
    if (this.all.length >= maxRetainedIssues && offset >= this.#maxOffset) return;
    if (this.all.length >= 2 * maxRetainedIssues) return;
    this.#maxOffset = Math.max(this.#maxOffset, offset);
    this.all.push({ offset, message: message() });
  }

  /** Records a range of issues again, for a node that macro expansion uses twice. */
  repeat(from: number, to: number): void {
    for (const { offset, message } of this.all.slice(from, to)) this.add(offset, () => message);
  }
}

type TypingRule = (expression: Expression, context: CheckerContext) => Type;

export class CheckerContext {
  readonly functions: Environment['functions'];
  readonly scopes: Scopes;
  readonly inference = new Inference();
  readonly overloads = new Map<Expression, readonly Overload[]>();
  readonly names = new Map<Expression, string>();
  readonly #typingRule: TypingRule;
  readonly #issues = new IssueCollector();
  readonly #expansionLimit = new MacroExpansionLimit();
  readonly #types = new Map<Expression, Type>();
  /** For each node that has errors, their start and end index in the issue list. */
  readonly #issueRanges = new Map<Expression, readonly [number, number]>();

  constructor(environment: Environment, rule: TypingRule) {
    this.functions = environment.functions;
    this.scopes = new Scopes(environment);
    this.#typingRule = rule;
  }

  /**
   * Checks a node and returns its type. Macro expansion can share a node; it is checked once, but
   * its errors are reported for each use.
   */
  typeOf(expression: Expression): Type {
    const cached = this.#types.get(expression);
    if (cached !== undefined) {
      this.#issues.repeat(...(this.#issueRanges.get(expression) ?? [0, 0]));
      this.#expansionLimit.repeat(expression);
      return cached;
    }
    const from = this.#issues.all.length;
    const type = this.#typingRule(expression, this);
    this.#types.set(expression, type);
    const to = this.#issues.all.length;
    if (to > from) this.#issueRanges.set(expression, [from, to]);
    return type;
  }

  reportError(offset: number, message: () => string): Type {
    this.#issues.add(offset, message);
    return types.error;
  }

  expect(expected: Type, type: Type, offset: number): boolean {
    const fits = this.inference.try(() => this.inference.unify(expected, type));
    if (!fits) this.reportTypeMismatch(expected, type, offset);
    return fits;
  }

  reportTypeMismatch(expected: Type, type: Type, offset: number): void {
    this.reportError(
      offset,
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
    const issues = this.#expansionLimit.isTooLarge ? [expansionTooLargeIssue] : this.#issues.all;
    return { type: finalize(type), types: this.#types, overloads, names, issues };
  }
}

/**
 * The result of type-checking an expression. It is the input to cost estimation and compilation.
 */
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
  readonly issues: readonly CelIssue[];
}
