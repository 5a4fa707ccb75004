// Resolves names during type checking. Comprehension variables shadow other declarations.
import type { Expression } from '../parser/ast.js';
import type { Environment } from './declarations.js';
import { LoopVariables } from './loop-variables.js';
import { withoutDot } from './names.js';
import { typeOf, type Type } from './types.js';

/** No variable or type has a longer name, so a longer path must be a field selection. */
const nameLengthMax = 200;

export class Scopes {
  readonly loops = new LoopVariables<Type>();
  readonly #environment: Environment;
  readonly #written = new Map<Expression, string | undefined>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /**
   * Returns the type of a comprehension variable. Returns undefined if there is none, or if a
   * leading dot selects a global variable.
   */
  ofLoop(name: string): Type | undefined {
    const plain = withoutDot(name);
    const isOuter = plain !== name && this.#environment.variables.has(plain);
    return isOuter ? undefined : this.loops.get(name);
  }

  /** Returns the type of a global variable or type name, or undefined if it is undeclared. */
  declared(name: string): Type | undefined {
    const variable = this.#environment.variables.get(name);
    if (variable !== undefined) return variable;
    const type = this.#environment.typeNamed(name);
    return type && typeOf(type);
  }

  /** Returns the expression as `a.b.c`, or undefined if it cannot be a name. Caches each prefix. */
  written(expression: Expression): string | undefined {
    if (expression.type === 'identifier') return expression.name;
    if (expression.type !== 'select' || expression.isTest) return undefined;
    if (this.#written.has(expression)) return this.#written.get(expression);
    const start = this.written(expression.operand);
    const isName = start !== undefined && start.length < nameLengthMax;
    const name = isName ? `${start}.${expression.field}` : undefined;
    this.#written.set(expression, name);
    return name;
  }
}
