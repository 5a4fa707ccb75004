// Reproduces the cost savings of cel-go's constant folding and attribute merging. Costs must match
// exactly, so that a rule close to its limit has the same outcome as in kube-apiserver.
import type { Result } from '../checker/declarations.js';
import type { Expression } from '../parser/ast.js';
import type { Run } from './compile-context.js';

export const conversions: ReadonlySet<string> = new Set(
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
      return conversions.has(expression.name) && expression.args.every(isConstant);
    default:
      return false;
  }
}

/** Wraps a constant so that it is evaluated once, on first use, and costs nothing. */
export function folded(run: Run): Run {
  let made: Result | undefined;
  return (frame) => {
    if (made !== undefined) return made;
    const { cost } = frame;
    made = run(frame);
    frame.cost = cost;
    return made;
  };
}

/** Returns true for what cel-go calls an attribute: a variable, a field selection or an index. */
export const isAttribute = (expression: Expression | undefined): boolean =>
  expression?.type === 'identifier' ||
  (expression?.type === 'select' && !expression.isTest) ||
  (expression?.type === 'call' && expression.name === '_[_]');

/** Refunds one unit of cost for an attribute nested in another, whose root is not charged. */
export const asPart = (expression: Expression | undefined, run: Run): Run =>
  isAttribute(expression)
    ? (frame) => {
        const value = run(frame);
        frame.cost--;
        return value;
      }
    : run;
