// Resolves names during type checking. Comprehension variables shadow other declarations.
import type { Expression } from '../parser/ast.ts';
import type { Environment } from './declarations.ts';
import { LoopVariables } from './loop-variables.ts';
import { stripLeadingDot } from './names.ts';
import { typeOf, type Type } from './types.ts';

/** No variable or type has a longer name, so a longer path must be a field selection. */
const maxNameLength = 200;

export class Scopes {
  readonly loops = new LoopVariables<Type>();
  readonly #environment: Environment;
  readonly #qualifiedNames = new Map<Expression, string | undefined>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /**
   * Returns the type of a comprehension variable. Returns undefined if there is none, or if a
   * leading dot selects a global variable.
   */
  lookupLoopVariable(name: string): Type | undefined {
    const plain = stripLeadingDot(name);
    const isOuter = plain !== name && this.#environment.variables.has(plain);
    return isOuter ? undefined : this.loops.get(name);
  }

  /** Returns the type of a global variable or type name, or undefined if it is undeclared. */
  lookupGlobal(name: string): Type | undefined {
    const variable = this.#environment.variables.get(name);
    if (variable !== undefined) return variable;
    const type = this.#environment.resolveTypeName(name);
    return type && typeOf(type);
  }

  /** Returns the expression as `a.b.c`, or undefined if it cannot be a name. Caches each prefix. */
  qualifiedName(expression: Expression): string | undefined {
    if (expression.type === 'identifier') return expression.name;
    if (expression.type !== 'select' || expression.isTest) return undefined;
    if (this.#qualifiedNames.has(expression)) return this.#qualifiedNames.get(expression);
    const start = this.qualifiedName(expression.operand);
    const isName = start !== undefined && start.length < maxNameLength;
    const name = isName ? `${start}.${expression.field}` : undefined;
    this.#qualifiedNames.set(expression, name);
    return name;
  }
}
