// Estimates the worst-case cost of an expression without evaluating it. Kubernetes rejects CRDs
// whose validation rules exceed the cost limit. A node's cost is derived from its children; a
// comprehension costs its body times the size of its range.
import { listCost, mapCost, objectCost, runtimeSize } from '../interpreter/costs.ts';
import type { Call, Expression, Comprehension, Select } from '../parser/ast.ts';
import type { CheckedAst } from '../checker/checker-context.ts';
import { estimateCall } from './call-costs.ts';
import type { CallEstimate, ArgEstimate } from './helpers.ts';
import { LoopVariables } from '../checker/loop-variables.ts';
import { sizeAt, stepFrom, type SchemaPath, type SchemaPathStep } from './schema-path.ts';
import { add, exactly, multiply, union, unbounded, type SizeRange } from './size-range.ts';
import { types, type Type } from '../checker/types.ts';
import type { CelValue } from '../interpreter/values.ts';
import { codePointLength } from '../interpreter/string-length.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/** Returns the cost range. `root` is the type of `self`, with the size limits from its schema. */
export const estimateCost = (expression: Expression, checked: CheckedAst, root?: Type): SizeRange =>
  new CostEstimator(checked, root).estimate(expression).cost;

const none = exactly(0);
const one = exactly(1);

class CostEstimator {
  readonly #checked: CheckedAst;
  /** Undefined if there is no schema. */
  readonly #root: SchemaPath | undefined;
  readonly #variables = new LoopVariables<ValueSizes>();
  /** Caches estimates, because macro expansion can share a node. */
  readonly #cache = new Map<Expression, CostAndSize>();

  constructor(checked: CheckedAst, root: Type | undefined) {
    this.#checked = checked;
    this.#root = root && { type: root };
  }

  estimate(expression: Expression): CostAndSize {
    return getOrCompute(this.#cache, expression, () => this.#estimateNode(expression));
  }

  #estimateNode(expression: Expression): CostAndSize {
    switch (expression.type) {
      case 'literal':
        return { cost: none, size: sizeOfLiteral(expression.value) };
      case 'identifier':
        return {
          ...(this.#variables.get(expression.name) ?? { schemaPath: this.#root }),
          cost: one,
        };
      case 'select':
        return this.#select(expression);
      case 'call':
        return this.#call(expression);
      case 'list':
        return this.#aggregateLiteral(listCost, expression.items);
      case 'map': {
        const { entries } = expression;
        const keys = entries.map(({ key }) => key);
        const values = entries.map(({ value }) => value);
        return this.#aggregateLiteral(mapCost, values, keys);
      }
      case 'object': {
        const fields = expression.fields.map(({ value }) => this.estimate(value).cost);
        return { cost: add(exactly(objectCost), ...fields) };
      }
      case 'loop':
        return this.#loop(expression);
    }
  }

  #aggregateLiteral(
    cost: number,
    items: readonly Expression[],
    keys: readonly Expression[] = [],
  ): CostAndSize {
    const operands = [...keys, ...items];
    return {
      cost: operands.reduce((sum, operand) => add(sum, this.estimate(operand).cost), exactly(cost)),
      size: exactly(items.length),
      items: unionOfSizes(items.map((item) => this.#sizeOf(item))),
      keys: unionOfSizes(keys.map((key) => this.#sizeOf(key))),
    };
  }

  #typeOf(expression: Expression): Type {
    return this.#checked.types.get(expression) ?? types.dyn;
  }

  /** Returns the size of a node's value, or undefined if it is unknown. */
  #sizeOf(expression: Expression): SizeRange | undefined {
    const { size, schemaPath } = this.estimate(expression);
    return size ?? (schemaPath && sizeAt(schemaPath)) ?? sizeOfType(this.#typeOf(expression));
  }

  /**
   * Follows one step in the schema. From a value without a path, it leads to the root (see
   * schema-path.ts).
   */
  #step(from: SchemaPath | undefined, step: SchemaPathStep): SchemaPath | undefined {
    return this.#root && from ? stepFrom(from, step) : this.#root;
  }

  #select(select: Select): CostAndSize {
    if (this.#checked.names.has(select)) return { cost: one, schemaPath: this.#root };
    const { cost, schemaPath } = this.estimate(select.operand);
    if (select.isTest) return { cost };
    const isLookup = ['map', 'object'].includes(this.#typeOf(select.operand).kind);
    const lookupCost = isLookup ? one : none;
    return { cost: add(cost, lookupCost), schemaPath: this.#step(schemaPath, `.${select.field}`) };
  }

  #call(call: Call): CostAndSize {
    const { name, target, args } = call;
    const overloads = this.#checked.overloads.get(call) ?? [];
    const isMember = overloads.some((overload) => overload.isMember);
    const operands = target !== undefined && isMember ? [target, ...args] : args;
    const argEstimates = operands.map((operand) => this.#estimateArg(operand));
    let mostExpensive: CallEstimate = { cost: none };
    if (name === '_?._')
      mostExpensive = { cost: add(one, ...argEstimates.map(({ cost }) => cost)) };
    for (const { id } of overloads) {
      const estimate = estimateCall(id, argEstimates);
      if (estimate.cost.max >= mostExpensive.cost.max) mostExpensive = estimate;
    }
    return { ...mostExpensive, ...this.#propagateSizes(name, operands) };
  }

  #estimateArg(operand: Expression): ArgEstimate {
    const { cost, schemaPath } = this.estimate(operand);
    const items = schemaPath && sizeAt(stepFrom(schemaPath, 'item'));
    return {
      cost,
      size: this.#sizeOf(operand) ?? unbounded,
      itemSize: items ?? unbounded,
      number: intLiteralValue(operand),
      type: this.#typeOf(operand),
    };
  }

  /** Propagates item sizes, key sizes and the schema path from a call's arguments to its result. */
  #propagateSizes(name: string, operands: readonly Expression[]): ValueSizes {
    // The last two operands are those of a binary operator, or the branches of a conditional.
    const [first, second] = operands.slice(-2);
    if (first === undefined) return {};
    const { items, keys, schemaPath } = this.estimate(first);
    if (name === 'dyn') return { size: this.#sizeOf(first), items, keys };
    if (name === '_[_]') return { size: items, schemaPath: this.#step(schemaPath, 'item') };
    if (second === undefined || !['_+_', '_?_:_'].includes(name)) return {};
    const other = this.estimate(second);
    return {
      items: items && other.items && union(items, other.items),
      keys: keys && other.keys && union(keys, other.keys),
    };
  }

  #loop(loop: Comprehension): CostAndSize {
    const range = this.estimate(loop.range);
    const iterations = this.#sizeOf(loop.range) ?? unbounded;
    const start = this.estimate(loop.start);
    const accumulator: ValueSizes = {
      ...start,
      size: this.#sizeOf(loop.start),
      schemaPath: undefined,
    };
    return this.#variables.within([[loop.accumulator, accumulator]], () => {
      const iteration = this.#variables.within(this.#variablesOf(loop, range), () => {
        const step = this.estimate(loop.step);
        return { ...step, cost: add(this.estimate(loop.condition).cost, step.cost) };
      });
      const { cost } = this.estimate(loop.result);
      return {
        cost: add(range.cost, start.cost, cost, multiply(iterations, iteration.cost)),
        size: sizeOfLoop(loop, iterations) ?? this.#sizeOf(loop.result),
        items: iteration.items,
      };
    });
  }

  /**
   * Returns the sizes of a comprehension's variables. A single variable takes list items or map
   * keys. With two, the first takes the index or key and the second the value.
   */
  #variablesOf(
    loop: Comprehension,
    range: CostAndSize,
  ): readonly (readonly [string, ValueSizes])[] {
    const { variable, second } = loop;
    const isMap = this.#typeOf(loop.range).kind === 'map';
    const sizesAt = (step: 'item' | 'key'): ValueSizes => {
      const path = this.#step(range.schemaPath, step);
      const known = step === 'item' ? range.items : range.keys;
      return { size: (path && sizeAt(path)) ?? known, schemaPath: path };
    };
    if (second === undefined) return [[variable, sizesAt(isMap ? 'key' : 'item')]];
    return [
      [variable, isMap ? sizesAt('key') : { size: one }],
      [second, sizesAt('item')],
    ];
  }
}

const intLiteralValue = (expression: Expression): number | undefined =>
  expression.type === 'literal' && typeof expression.value === 'bigint'
    ? Number(expression.value)
    : undefined;

/** Returns the size of a comprehension's result. A list or map grows by one item per iteration. */
function sizeOfLoop({ start }: Comprehension, iterations: SizeRange): SizeRange | undefined {
  if (start.type === 'literal') return one;
  const isEmpty =
    (start.type === 'list' && start.items.length === 0) ||
    (start.type === 'map' && start.entries.length === 0);
  return isEmpty ? iterations : undefined;
}

/** Size estimates for a value. An undefined property is unknown. */
interface ValueSizes {
  readonly size?: SizeRange | undefined;
  /** The size of a list item or map value. */
  readonly items?: SizeRange | undefined;
  readonly keys?: SizeRange | undefined;
  /** Undefined for the result of a function call. */
  readonly schemaPath?: SchemaPath | undefined;
}

interface CostAndSize extends ValueSizes {
  readonly cost: SizeRange;
}

const sizeOfLiteral = (value: CelValue): SizeRange =>
  exactly(typeof value === 'string' ? codePointLength(value) : runtimeSize(value));

const fixedSizeTypes: ReadonlySet<string> = new Set(
  'bool int uint double timestamp duration null'.split(' '),
);

/** Returns the size of a fixed-size type, or undefined if its values vary in size. */
function sizeOfType(type: Type): SizeRange | undefined {
  if (type.kind === 'simple') return fixedSizeTypes.has(type.name) ? exactly(1) : undefined;
  const isOptional = type.kind === 'abstract' && type.name === 'optional_type';
  return isOptional ? sizeOfType(type.of[0] ?? types.dyn) : undefined;
}

/** Returns the union of the sizes: 0 if there are none, and undefined if any is unknown. */
function unionOfSizes(sizes: readonly (SizeRange | undefined)[]): SizeRange | undefined {
  let combined: SizeRange | undefined;
  for (const size of sizes) {
    if (size === undefined) return undefined;
    combined = combined === undefined ? size : union(combined, size);
  }
  return combined ?? exactly(0);
}
