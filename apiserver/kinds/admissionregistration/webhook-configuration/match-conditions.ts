// Validates the `matchConditions` of webhooks and admission policies. Their expressions are
// compiled in cel-validation.ts.
import {
  allOf,
  type FieldValidator,
  eachItem,
  mustBeNonEmpty,
  unique,
} from '../../validation/validators.ts';
import { maxItems, qualifiedName } from '../../validation/value-validators.ts';

/** Requires a non-blank string, such as a CEL expression. */
export const nonBlankExpression =
  (detail?: string): FieldValidator =>
  (value, ctx) => {
    if (typeof value !== 'string' || value.trim() === '') ctx.required('', detail);
  };

export const matchConditions = allOf(
  maxItems(64),
  eachItem({ expression: nonBlankExpression(), name: [mustBeNonEmpty(qualifiedName), unique] }),
);
