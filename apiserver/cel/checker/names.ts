// Helpers for CEL's qualified names, such as `a.b.c` and `.a`.
import type { Expression } from '../parser/ast.ts';

/** Strips the leading dot that makes a name bypass comprehension variables. */
export const stripLeadingDot = (name: string): string =>
  name.startsWith('.') ? name.slice(1) : name;

/** Returns a chain of field selections as `a.b.c`, or undefined for any other expression. */
export function qualifiedName(expression: Expression): string | undefined {
  if (expression.type === 'identifier') return expression.name;
  if (expression.type !== 'select' || expression.isTest) return undefined;
  const prefix = qualifiedName(expression.operand);
  return prefix === undefined ? undefined : `${prefix}.${expression.field}`;
}
