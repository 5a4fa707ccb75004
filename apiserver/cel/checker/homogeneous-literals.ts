// Enforces homogeneous aggregate literals, as Kubernetes does: list items, map keys and map values
// must each have a single type. The arguments of `format` are exempt.
import { getAstChildren, type Expression } from '../parser/ast.ts';
import type { CelIssue } from '../parser/source.ts';
import type { CheckedAst } from './checker-context.ts';
import { isSameType } from './type-params.ts';
import { formatCelType, types, type Type } from './types.ts';

interface LiteralElement {
  readonly expression: Expression;
  /** True for `?a`, where the type of the wrapped value is compared. */
  readonly isOptional: boolean;
}

export function validateHomogeneousLiterals(
  expression: Expression,
  checked: CheckedAst,
): readonly CelIssue[] {
  const issues: CelIssue[] = [];
  const visit = (node: Expression): void => {
    if (node.type === 'call' && node.name === 'format') return;
    for (const elements of groupsOf(node)) {
      const issue = firstTypeMismatch(elements, checked);
      if (issue !== undefined) issues.push(issue);
    }
    getAstChildren(node).forEach(visit);
  };
  visit(expression);
  return issues;
}

/** Returns the groups of elements that must have the same type. */
function groupsOf(expression: Expression): readonly (readonly LiteralElement[])[] {
  if (expression.type === 'list') {
    const { items, optional } = expression;
    return [items.map((item, index) => ({ expression: item, isOptional: optional.has(index) }))];
  }
  if (expression.type !== 'map') return [];
  const { entries } = expression;
  return [
    entries.map(({ key }) => ({ expression: key, isOptional: false })),
    entries.map(({ value, isOptional }) => ({ expression: value, isOptional })),
  ];
}

function firstTypeMismatch(
  elements: readonly LiteralElement[],
  checked: CheckedAst,
): CelIssue | undefined {
  const typeOf = ({ expression, isOptional }: LiteralElement): Type => {
    const type = checked.types.get(expression) ?? types.dyn;
    return isOptional && type.kind === 'abstract' ? (type.of[0] ?? types.dyn) : type;
  };
  const [first] = elements;
  if (first === undefined) return undefined;
  const firstType = typeOf(first);
  const other = elements.find((node) => !isSameType(typeOf(node), firstType));
  if (other === undefined) return undefined;
  const [expected, found] = [formatCelType(firstType), formatCelType(typeOf(other))];
  return {
    offset: other.expression.offset,
    message: `expected type '${expected}' but found '${found}'`,
  };
}
