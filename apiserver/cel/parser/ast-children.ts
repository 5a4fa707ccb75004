// Lists the direct children of an AST node.
import type { Expression } from './ast.js';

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
