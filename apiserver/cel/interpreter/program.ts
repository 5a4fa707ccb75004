// Compiles a checked expression into a tree of closures. A program is compiled once, and each
// evaluation passes it a new frame.
import type { CheckedAst } from '../checker/checker-context.ts';
import type { Environment, CelResult } from '../checker/declarations.ts';
import { stripLeadingDot } from '../checker/names.ts';
import { types, type Type } from '../checker/types.ts';
import type { Expression, ObjectLiteral } from '../parser/ast.ts';
import { compileCall } from './calls.ts';
import { EntryMap, ArrayList, canonicalMapKey } from './collections.ts';
import { listCost, mapCost, objectCost } from './costs.ts';
import {
  CelError,
  noSuchOverload,
  Optional,
  TypeValue,
  ObjectValue,
  type CelValue,
} from './values.ts';
import { Paused } from './frame.ts';
import type { CompileContext, Evaluator } from './compile-context.ts';
import { foldConstant, isAttribute, isConstant } from './constant-folding.ts';
import { selectField, hasField } from './fields.ts';
import { compileLoop } from './comprehensions.ts';

export interface EvaluationResult {
  readonly result: CelResult;
  readonly cost: number;
}

/** The fast or the resumable variant of a program. */
interface ProgramVariant {
  readonly run: Evaluator;
  readonly slots: number;
}

export class Program {
  readonly #compile: (isResumable: boolean) => ProgramVariant;
  readonly fast: ProgramVariant;
  #resumable: ProgramVariant | undefined;

  /** @param names The variables that each evaluation provides, in slot order. */
  constructor(
    expression: Expression,
    checked: CheckedAst,
    environment: Environment,
    names: readonly string[],
  ) {
    this.#compile = (isResumable) => {
      const compiler = new Compiler(checked, environment, names, isResumable);
      const run = compiler.compile(expression);
      return { run, slots: compiler.slots };
    };
    this.fast = this.#compile(false);
  }

  /** The variant that can pause after any call. It is compiled on first use. */
  get resumable(): ProgramVariant {
    return (this.#resumable ??= this.#compile(true));
  }
}

class Compiler implements CompileContext {
  readonly checked: CheckedAst;
  readonly environment: Environment;
  /** The variables in scope, with the innermost last. A name's index is its slot number. */
  readonly #names: (string | undefined)[];
  readonly isResumable: boolean;
  slots: number;
  nextNodeId = 0;

  constructor(
    checked: CheckedAst,
    environment: Environment,
    names: readonly string[],
    isResumable: boolean,
  ) {
    this.checked = checked;
    this.environment = environment;
    this.isResumable = isResumable;
    this.#names = [...names];
    this.slots = names.length;
  }

  /** Allocates slots for loop variables while `work` compiles the code in their scope. */
  withSlots<T>(names: readonly string[], work: (slots: readonly number[]) => T): T {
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

  compile(expression: Expression): Evaluator {
    const name = this.checked.names.get(expression);
    if (name !== undefined && (expression.type === 'identifier' || expression.type === 'select'))
      return this.#variableOrType(expression, name);
    switch (expression.type) {
      case 'literal': {
        const { value } = expression;
        return () => value;
      }
      case 'identifier':
        return this.#variableOrType(expression, expression.name);
      case 'select':
        return this.#select(expression);
      case 'call':
        return this.#withCachedResult(compileCall(this, expression));
      case 'list':
        return this.#list(expression);
      case 'map':
        return this.#map(expression);
      case 'object':
        return this.#object(expression);
      case 'loop':
        return this.#withCachedResult(compileLoop(this, expression));
    }
  }

  #withCachedResult(run: Evaluator): Evaluator {
    if (!this.isResumable) return run;
    const nodeId = this.nextNodeId++;
    return (frame) => {
      const { calls = [] } = frame.resumeState ?? {};
      const cached = calls[nodeId];
      if (cached !== undefined) {
        frame.cost = cached.cost;
        return cached.result;
      }
      const result = run(frame);
      calls[nodeId] = { result, cost: frame.cost };
      if (frame.shouldYield) throw new Paused();
      return result;
    };
  }

  #variableOrType(expression: Expression, writtenName: string): Evaluator {
    const name = stripLeadingDot(writtenName);
    const isOuter = expression.type === 'identifier' && expression.name.startsWith('.');
    const slot = isOuter ? this.#names.indexOf(name) : this.#names.lastIndexOf(name);
    if (slot >= 0)
      return (frame) => {
        frame.spend(1);
        return frame.slots[slot] ?? null;
      };
    const type = this.environment.resolveTypeName(name);
    const value =
      type === undefined ? new CelError(`no such attribute(s): ${name}`) : new TypeValue(type);
    return () => value;
  }

  #select({ operand, field, isTest }: Extract<Expression, { type: 'select' }>): Evaluator {
    const target = this.compile(operand);
    if (isTest)
      return (frame) => {
        const value = target(frame);
        return value instanceof CelError ? value : hasField(value, field);
      };
    // Selecting from a non-attribute starts a new attribute, which costs one more unit.
    const cost = isAttribute(operand) ? 1 : 2;
    return (frame) => {
      const value = target(frame);
      frame.spend(cost);
      return value instanceof CelError ? value : selectField(value, field);
    };
  }

  #list(expression: Extract<Expression, { type: 'list' }>): Evaluator {
    const { items, optional } = expression;
    const elements = items.map((item) => this.compile(item));
    const evaluate: Evaluator = (frame) => {
      const values: CelValue[] = [];
      for (const [index, element] of elements.entries()) {
        const value = element(frame);
        if (value instanceof CelError) return value;
        if (!optional.has(index)) values.push(value);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) values.push(value.value);
      }
      frame.spend(listCost);
      return new ArrayList(values);
    };
    return isConstant(expression) ? foldConstant(evaluate) : evaluate;
  }

  #map(expression: Extract<Expression, { type: 'map' }>): Evaluator {
    const elements = expression.entries.map(({ key, value, isOptional }) => ({
      key: this.compile(key),
      value: this.compile(value),
      isOptional,
    }));
    const evaluate: Evaluator = (frame) => {
      const entries = new Map<string, readonly [CelValue, CelValue]>();
      for (const element of elements) {
        const key = element.key(frame);
        if (key instanceof CelError) return key;
        const value = element.value(frame);
        if (value instanceof CelError) return value;
        const canonicalKey = canonicalMapKey(key);
        if (canonicalKey === undefined || typeof key === 'number')
          return new CelError('unsupported key type');
        if (entries.has(canonicalKey))
          return new CelError(`Failed with repeated key: ${canonicalKey.replace('"', '')}`);
        if (!element.isOptional) entries.set(canonicalKey, [key, value]);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) entries.set(canonicalKey, [key, value.value]);
      }
      frame.spend(mapCost);
      return new EntryMap(entries);
    };
    return isConstant(expression) ? foldConstant(evaluate) : evaluate;
  }

  #object(expression: ObjectLiteral): Evaluator {
    const type = this.typeOf(expression);
    const elements = expression.fields.map(({ name, value, isOptional }) => ({
      name,
      value: this.compile(value),
      isOptional,
    }));
    return (frame) => {
      const fields = new Map<string, CelValue>();
      for (const element of elements) {
        const value = element.value(frame);
        if (value instanceof CelError) return value;
        if (!element.isOptional) fields.set(element.name, value);
        else if (!(value instanceof Optional)) return noSuchOverload;
        else if (value.value !== undefined) fields.set(element.name, value.value);
      }
      frame.spend(objectCost);
      return new ObjectValue(type, fields);
    };
  }
}
