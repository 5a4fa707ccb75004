// Compiles a checked expression into a tree of closures. A program is compiled once, and each
// evaluation passes it a new frame.
import type { Checked } from '../checker/checked-ast.js';
import type { Environment, Result } from '../checker/declarations.js';
import { withoutDot } from '../checker/names.js';
import { types, type Type } from '../checker/types.js';
import type { Expression, ObjectLiteral } from '../parser/ast.js';
import { compileCall } from './calls.js';
import { Entries, Items, keyText } from './collections.js';
import { listCost, mapCost, objectCost } from './costs.js';
import { Failure, noSuchOverload } from './error-value.js';
import { Paused } from './frame.js';
import type { Compiling, Run } from './compile-context.js';
import { folded, isAttribute, isConstant } from './constant-folding.js';
import { fieldOf, hasField } from './fields.js';
import { compileLoop } from './comprehensions.js';
import { ObjectValue } from './object-value.js';
import { Optional, TypeValue, type Value } from './values.js';

export interface Outcome {
  readonly result: Result;
  readonly cost: number;
}

/** The fast or the resumable variant of a program. */
interface Form {
  readonly run: Run;
  readonly slots: number;
}

export class Program {
  readonly #compile: (isKeeping: boolean) => Form;
  readonly quick: Form;
  #keeping: Form | undefined;

  /** @param names The variables that each evaluation provides, in slot order. */
  constructor(
    expression: Expression,
    checked: Checked,
    environment: Environment,
    names: readonly string[],
  ) {
    this.#compile = (isKeeping) => {
      const compiler = new Compiler(checked, environment, names, isKeeping);
      const run = compiler.compile(expression);
      return { run, slots: compiler.slots };
    };
    this.quick = this.#compile(false);
  }

  /** The variant that can pause after any call. It is compiled on first use. */
  get keeping(): Form {
    return (this.#keeping ??= this.#compile(true));
  }
}

class Compiler implements Compiling {
  readonly checked: Checked;
  readonly environment: Environment;
  /** The variables in scope, with the innermost last. A name's index is its slot number. */
  readonly #names: (string | undefined)[];
  readonly isKeeping: boolean;
  slots: number;
  places = 0;

  constructor(
    checked: Checked,
    environment: Environment,
    names: readonly string[],
    isKeeping: boolean,
  ) {
    this.checked = checked;
    this.environment = environment;
    this.isKeeping = isKeeping;
    this.#names = [...names];
    this.slots = names.length;
  }

  /** Allocates slots for loop variables while `work` compiles the code in their scope. */
  within<T>(names: readonly string[], work: (slots: readonly number[]) => T): T {
    const first = this.#names.length;
    this.#names.push(...names);
    this.slots = Math.max(this.slots, this.#names.length);
    const result = work(names.map((_, index) => first + index));
    this.#names.length = first;
    return result;
  }

  typeOf(expression: Expression): Type {
    return this.checked.types.get(expression) ?? types.dyn;
  }

  compile(expression: Expression): Run {
    const name = this.checked.names.get(expression);
    if (name !== undefined && (expression.type === 'identifier' || expression.type === 'select'))
      return this.#named(expression, name);
    switch (expression.type) {
      case 'literal': {
        const { value } = expression;
        return () => value;
      }
      case 'identifier':
        return this.#named(expression, expression.name);
      case 'select':
        return this.#select(expression);
      case 'call':
        return this.#kept(compileCall(this, expression));
      case 'list':
        return this.#list(expression);
      case 'map':
        return this.#map(expression);
      case 'object':
        return this.#object(expression);
      case 'loop':
        return this.#kept(compileLoop(this, expression));
    }
  }

  #kept(run: Run): Run {
    if (!this.isKeeping) return run;
    const place = this.places++;
    return (frame) => {
      const { calls = [] } = frame.keeping ?? {};
      const known = calls[place];
      if (known !== undefined) {
        frame.cost = known.cost;
        return known.result;
      }
      const result = run(frame);
      calls[place] = { result, cost: frame.cost };
      if (frame.isTired) throw new Paused();
      return result;
    };
  }

  #named(expression: Expression, given: string): Run {
    const name = withoutDot(given);
    const isOuter = expression.type === 'identifier' && expression.name.startsWith('.');
    const slot = isOuter ? this.#names.indexOf(name) : this.#names.lastIndexOf(name);
    if (slot >= 0)
      return (frame) => {
        frame.spend(1);
        return frame.slots[slot] ?? null;
      };
    const type = this.environment.typeNamed(name);
    const value =
      type === undefined ? new Failure(`no such attribute(s): ${name}`) : new TypeValue(type);
    return () => value;
  }

  #select({ operand, field, isTest }: Extract<Expression, { type: 'select' }>): Run {
    const target = this.compile(operand);
    if (isTest)
      return (frame) => {
        const value = target(frame);
        return value instanceof Failure ? value : hasField(value, field);
      };
    // Selecting from a non-attribute starts a new attribute, which costs one more unit.
    const cost = isAttribute(operand) ? 1 : 2;
    return (frame) => {
      const value = target(frame);
      frame.spend(cost);
      return value instanceof Failure ? value : fieldOf(value, field);
    };
  }

  #list(expression: Extract<Expression, { type: 'list' }>): Run {
    const { items, optional } = expression;
    const parts = items.map((item) => this.compile(item));
    const make: Run = (frame) => {
      const values: Value[] = [];
      for (const [index, part] of parts.entries()) {
        const value = part(frame);
        if (value instanceof Failure) return value;
        if (!optional.has(index)) values.push(value);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) values.push(value.value);
      }
      frame.spend(listCost);
      return new Items(values);
    };
    return isConstant(expression) ? folded(make) : make;
  }

  #map(expression: Extract<Expression, { type: 'map' }>): Run {
    const parts = expression.entries.map(({ key, value, isOptional }) => ({
      key: this.compile(key),
      value: this.compile(value),
      isOptional,
    }));
    const make: Run = (frame) => {
      const made = new Map<string, readonly [Value, Value]>();
      for (const part of parts) {
        const key = part.key(frame);
        if (key instanceof Failure) return key;
        const value = part.value(frame);
        if (value instanceof Failure) return value;
        const text = keyText(key);
        if (text === undefined || typeof key === 'number')
          return new Failure('unsupported key type');
        if (made.has(text))
          return new Failure(`Failed with repeated key: ${text.replace('"', '')}`);
        if (!part.isOptional) made.set(text, [key, value]);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) made.set(text, [key, value.value]);
      }
      frame.spend(mapCost);
      return new Entries(made);
    };
    return isConstant(expression) ? folded(make) : make;
  }

  #object(expression: ObjectLiteral): Run {
    const type = this.typeOf(expression);
    const parts = expression.fields.map(({ name, value, isOptional }) => ({
      name,
      value: this.compile(value),
      isOptional,
    }));
    return (frame) => {
      const fields = new Map<string, Value>();
      for (const part of parts) {
        const value = part.value(frame);
        if (value instanceof Failure) return value;
        if (!part.isOptional) fields.set(part.name, value);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) fields.set(part.name, value.value);
      }
      frame.spend(objectCost);
      return new ObjectValue(type, fields);
    };
  }
}
