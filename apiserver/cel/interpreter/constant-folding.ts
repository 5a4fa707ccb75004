// Reproduces the cost savings of cel-go's constant folding and attribute merging. Costs must match
// exactly, so that a rule close to its limit has the same outcome as in kube-apiserver.
import type { CelResult } from '../checker/declarations.ts';
import type { Expression } from '../parser/ast.ts';
import type { Evaluator } from './compile-context.ts';

export const conversionFunctions: ReadonlySet<string> = new Set(
  'bool bytes double duration dyn int string timestamp uint'.split(' '),
);

export function isConstant(expression: Expression): boolean {
  switch (expression.type) {
    case 'literal':
      return true;
    case 'list':
      return expression.optional.size === 0 && expression.items.every(isConstant);
    case 'map':
      return expression.entries.every(
        ({ key, value, isOptional }) => !isOptional && isConstant(key) && isConstant(value),
      );
    case 'call':
      return conversionFunctions.has(expression.name) && expression.args.every(isConstant);
    default:
      return false;
  }
}

/** Wraps a constant so that it is evaluated once, on first use, and costs nothing. */
export function foldConstant(run: Evaluator): Evaluator {
  let cached: CelResult | undefined;
  return (frame) => {
    if (cached !== undefined) return cached;
    const { cost } = frame;
    cached = run(frame);
    frame.cost = cost;
    return cached;
  };
}

/** Returns true for what cel-go calls an attribute: a variable, a field selection or an index. */
export const isAttribute = (expression: Expression | undefined): boolean =>
  expression?.type === 'identifier' ||
  (expression?.type === 'select' && !expression.isTest) ||
  (expression?.type === 'call' && expression.name === '_[_]');

/** Refunds one unit of cost for an attribute nested in another, whose root is not charged. */
export const asNestedAttribute = (expression: Expression | undefined, run: Evaluator): Evaluator =>
  isAttribute(expression)
    ? (frame) => {
        const value = run(frame);
        frame.cost--;
        return value;
      }
    : run;
