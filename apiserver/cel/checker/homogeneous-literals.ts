// Enforces homogeneous aggregate literals, as Kubernetes does: list items, map keys and map values
// must each have a single type. The arguments of `format` are exempt.
import type { Expression } from '../parser/ast.js';
import { partsOf } from '../parser/ast-children.js';
import type { Mistake } from '../parser/source.js';
import type { Checked } from './checked-ast.js';
import { isSame } from './type-params.js';
import { shownType, types, type Type } from './types.js';

interface Part {
  readonly expression: Expression;
  /** True for `?a`, where the type of the wrapped value is compared. */
  readonly isOptional: boolean;
}

export function homogeneousMistakes(expression: Expression, checked: Checked): readonly Mistake[] {
  const mistakes: Mistake[] = [];
  const look = (part: Expression): void => {
    if (part.type === 'call' && part.name === 'format') return;
    for (const parts of groupsOf(part)) {
      const mistake = firstOther(parts, checked);
      if (mistake !== undefined) mistakes.push(mistake);
    }
    partsOf(part).forEach(look);
  };
  look(expression);
  return mistakes;
}

/** Returns the groups of elements that must have the same type. */
function groupsOf(expression: Expression): readonly (readonly Part[])[] {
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

function firstOther(parts: readonly Part[], checked: Checked): Mistake | undefined {
  const typeOf = ({ expression, isOptional }: Part): Type => {
    const type = checked.types.get(expression) ?? types.dyn;
    return isOptional && type.kind === 'abstract' ? (type.of[0] ?? types.dyn) : type;
  };
  const [first] = parts;
  if (first === undefined) return undefined;
  const wanted = typeOf(first);
  const other = parts.find((part) => !isSame(typeOf(part), wanted));
  if (other === undefined) return undefined;
  const [expected, found] = [shownType(wanted), shownType(typeOf(other))];
  return {
    at: other.expression.at,
    message: `expected type '${expected}' but found '${found}'`,
  };
}
