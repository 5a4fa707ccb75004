// Estimates the worst-case cost of an expression without evaluating it. Kubernetes rejects CRDs
// whose validation rules exceed the cost limit. A node's cost is derived from its children; a
// comprehension costs its body times the size of its range.
import { listCost, mapCost, objectCost } from '../interpreter/costs.js';
import type { Call, Expression, Loop, Select } from '../parser/ast.js';
import type { Checked } from '../checker/checked-ast.js';
import { callEstimate } from './call-costs.js';
import type { CallEstimate, Given } from './helpers.js';
import { LoopVariables } from '../checker/loop-variables.js';
import { sizeAt, stepFrom, type Place, type Step } from './schema-path.js';
import { add, exactly, multiply, union, unknown, type Range } from './size-range.js';
import { types, type Type } from '../checker/types.js';
import { sizeOfAny, sizeOfLiteral, sizeOfType, type Extent, type Weight } from './cost-and-size.js';

/** Returns the cost range. `root` is the type of `self`, with the size limits from its schema. */
export const estimateCost = (expression: Expression, checked: Checked, root?: Type): Range =>
  new Estimate(checked, root).weigh(expression).cost;

const none = exactly(0);
const one = exactly(1);

class Estimate {
  readonly #checked: Checked;
  /** Undefined if there is no schema. */
  readonly #root: Place | undefined;
  readonly #variables = new LoopVariables<Extent>();
  /** Caches estimates, because macro expansion can share a node. */
  readonly #known = new Map<Expression, Weight>();

  constructor(checked: Checked, root: Type | undefined) {
    this.#checked = checked;
    this.#root = root && { type: root };
  }

  weigh(expression: Expression): Weight {
    const known = this.#known.get(expression);
    if (known !== undefined) return known;
    const weight = this.#find(expression);
    this.#known.set(expression, weight);
    return weight;
  }

  #find(expression: Expression): Weight {
    switch (expression.type) {
      case 'literal':
        return { cost: none, size: sizeOfLiteral(expression.value) };
      case 'identifier':
        return { ...(this.#variables.get(expression.name) ?? { place: this.#root }), cost: one };
      case 'select':
        return this.#select(expression);
      case 'call':
        return this.#call(expression);
      case 'list':
        return this.#made(listCost, expression.items);
      case 'map': {
        const { entries } = expression;
        const keys = entries.map(({ key }) => key);
        const values = entries.map(({ value }) => value);
        return this.#made(mapCost, values, keys);
      }
      case 'object': {
        const fields = expression.fields.map(({ value }) => this.weigh(value).cost);
        return { cost: add(exactly(objectCost), ...fields) };
      }
      case 'loop':
        return this.#loop(expression);
    }
  }

  #made(cost: number, items: readonly Expression[], keys: readonly Expression[] = []): Weight {
    const parts = [...keys, ...items];
    return {
      cost: parts.reduce((sum, part) => add(sum, this.weigh(part).cost), exactly(cost)),
      size: exactly(items.length),
      items: sizeOfAny(items.map((item) => this.#sizeOf(item))),
      keys: sizeOfAny(keys.map((key) => this.#sizeOf(key))),
    };
  }

  #typeOf(expression: Expression): Type {
    return this.#checked.types.get(expression) ?? types.dyn;
  }

  /** Returns the size of a node's value, or undefined if it is unknown. */
  #sizeOf(expression: Expression): Range | undefined {
    const { size, place } = this.weigh(expression);
    return size ?? (place && sizeAt(place)) ?? sizeOfType(this.#typeOf(expression));
  }

  #step(from: Place | undefined, step: Step): Place | undefined {
    return this.#root && from ? stepFrom(from, step) : this.#root;
  }

  #select(select: Select): Weight {
    if (this.#checked.names.has(select)) return { cost: one, place: this.#root };
    const { cost, place } = this.weigh(select.operand);
    if (select.isTest) return { cost };
    const isLooked = ['map', 'object'].includes(this.#typeOf(select.operand).kind);
    const own = isLooked ? one : none;
    return { cost: add(cost, own), place: this.#step(place, `.${select.field}`) };
  }

  #call(call: Call): Weight {
    const { name, target, args } = call;
    const overloads = this.#checked.overloads.get(call) ?? [];
    const isMember = overloads.some((overload) => overload.isMember);
    const parts = target !== undefined && isMember ? [target, ...args] : args;
    const given = parts.map((part) => this.#given(part));
    let dearest: CallEstimate = { cost: none };
    if (name === '_?._') dearest = { cost: add(one, ...given.map(({ cost }) => cost)) };
    for (const { id } of overloads) {
      const estimate = callEstimate(id, given);
      if (estimate.cost.most >= dearest.cost.most) dearest = estimate;
    }
    return { ...dearest, ...this.#held(name, parts) };
  }

  #given(part: Expression): Given {
    const { cost, place } = this.weigh(part);
    const items = place && sizeAt(stepFrom(place, 'item'));
    return {
      cost,
      size: this.#sizeOf(part) ?? unknown,
      itemSize: items ?? unknown,
      number: wholeNumber(part),
      type: this.#typeOf(part),
    };
  }

  /** Propagates item sizes, key sizes and the schema path from a call's arguments to its result. */
  #held(name: string, parts: readonly Expression[]): Extent {
    const [first, second] = parts.slice(-2);
    if (first === undefined) return {};
    const { items, keys, place } = this.weigh(first);
    if (name === 'dyn') return { size: this.#sizeOf(first), items, keys };
    if (name === '_[_]') return { size: items, place: this.#step(place, 'item') };
    if (second === undefined || !['_+_', '_?_:_'].includes(name)) return {};
    const other = this.weigh(second);
    return {
      items: items && other.items && union(items, other.items),
      keys: keys && other.keys && union(keys, other.keys),
    };
  }

  #loop(loop: Loop): Weight {
    const range = this.weigh(loop.range);
    const turns = this.#sizeOf(loop.range) ?? unknown;
    const start = this.weigh(loop.start);
    const made: Extent = { ...start, size: this.#sizeOf(loop.start), place: undefined };
    return this.#variables.within([[loop.accumulator, made]], () => {
      const turn = this.#variables.within(this.#variablesOf(loop, range), () => {
        const step = this.weigh(loop.step);
        return { ...step, cost: add(this.weigh(loop.condition).cost, step.cost) };
      });
      const { cost } = this.weigh(loop.result);
      return {
        cost: add(range.cost, start.cost, cost, multiply(turns, turn.cost)),
        size: sizeOfLoop(loop, turns) ?? this.#sizeOf(loop.result),
        items: turn.items,
      };
    });
  }

  /**
   * Returns the sizes of a comprehension's variables. A single variable takes list items or map
   * keys. With two, the first takes the index or key and the second the value.
   */
  #variablesOf(loop: Loop, range: Weight): readonly (readonly [string, Extent])[] {
    const { variable, second } = loop;
    const isMap = this.#typeOf(loop.range).kind === 'map';
    const extentOf = (step: 'item' | 'key'): Extent => {
      const place = this.#step(range.place, step);
      const known = step === 'item' ? range.items : range.keys;
      return { size: (place && sizeAt(place)) ?? known, place };
    };
    if (second === undefined) return [[variable, extentOf(isMap ? 'key' : 'item')]];
    return [
      [variable, isMap ? extentOf('key') : { size: one }],
      [second, extentOf('item')],
    ];
  }
}

const wholeNumber = (expression: Expression): number | undefined =>
  expression.type === 'literal' && typeof expression.value === 'bigint'
    ? Number(expression.value)
    : undefined;

/** Returns the size of a comprehension's result. A list or map grows by one item per iteration. */
function sizeOfLoop({ start }: Loop, turns: Range): Range | undefined {
  if (start.type === 'literal') return one;
  const isEmpty =
    (start.type === 'list' && start.items.length === 0) ||
    (start.type === 'map' && start.entries.length === 0);
  return isEmpty ? turns : undefined;
}
