// The CEL abstract syntax tree, after macros have been expanded to comprehensions.
import type { CelValue } from '../interpreter/values.ts';

interface Positioned {
  /** The code point offset at which errors in this node are reported. */
  readonly offset: number;
}

export interface Literal extends Positioned {
  readonly type: 'literal';
  readonly value: CelValue;
}

export interface Identifier extends Positioned {
  readonly type: 'identifier';
  /** A leading dot, as in `.a`, refers to the outermost declaration of the name. */
  readonly name: string;
}

export interface Select extends Positioned {
  readonly type: 'select';
  readonly operand: Expression;
  readonly field: string;
  /** True for a presence test, `has(operand.field)`. */
  readonly isTest: boolean;
}

export interface Call extends Positioned {
  readonly type: 'call';
  readonly name: string;
  /** The receiver in `target.name(…)`. */
  readonly target?: Expression;
  readonly args: readonly Expression[];
}

export interface ListLiteral extends Positioned {
  readonly type: 'list';
  readonly items: readonly Expression[];
  /** The indexes of items written as `?item`, which are omitted if they have no value. */
  readonly optional: ReadonlySet<number>;
}

export interface Entry extends Positioned {
  readonly key: Expression;
  readonly value: Expression;
  readonly isOptional: boolean;
}

export interface MapLiteral extends Positioned {
  readonly type: 'map';
  readonly entries: readonly Entry[];
}

export interface Field extends Positioned {
  readonly name: string;
  readonly value: Expression;
  readonly isOptional: boolean;
}

export interface ObjectLiteral extends Positioned {
  readonly type: 'object';
  readonly name: string;
  readonly fields: readonly Field[];
}

/**
 * A comprehension. Iterates over `range` while `condition` holds, and assigns `step` to
 * `accumulator` in each iteration.
 */
export interface Comprehension extends Positioned {
  readonly type: 'loop';
  /** The list item or map key. If there is a second variable, this is the list index or map key. */
  readonly variable: string;
  readonly second: string | undefined;
  readonly range: Expression;
  readonly accumulator: string;
  readonly start: Expression;
  readonly condition: Expression;
  readonly step: Expression;
  readonly result: Expression;
}

export type Expression =
  | Literal
  | Identifier
  | Select
  | Call
  | ListLiteral
  | MapLiteral
  | ObjectLiteral
  | Comprehension;

export function getAstChildren(expression: Expression): readonly Expression[] {
  switch (expression.type) {
    case 'literal':
    case 'identifier':
      return [];
    case 'select':
      return [expression.operand];
    case 'call':
      return expression.target === undefined
        ? expression.args
        : [expression.target, ...expression.args];
    case 'list':
      return expression.items;
    case 'map':
      return expression.entries.flatMap(({ key, value }) => [key, value]);
    case 'object':
      return expression.fields.map(({ value }) => value);
    case 'loop': {
      const { range, start, condition, step, result } = expression;
      return [range, start, condition, step, result];
    }
  }
}
