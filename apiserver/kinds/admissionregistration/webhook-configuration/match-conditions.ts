// Validates the `matchConditions` of webhooks and admission policies. Their expressions are
// compiled in cel-validation.ts.
import {
  all,
  type FieldValidator,
  list,
  mustBeNonEmpty,
  unique,
} from '../../validation/validators.js';
import { maxItems, qualifiedName } from '../../validation/value-validators.js';

/** Requires a non-blank string, such as a CEL expression. */
export const nonBlankExpression =
  (detail?: string): FieldValidator =>
  (value, ctx) => {
    if (typeof value !== 'string' || value.trim() === '') ctx.required('', detail);
  };

export const matchConditions = all(
  maxItems(64),
  list({ expression: nonBlankExpression(), name: [mustBeNonEmpty(qualifiedName), unique] }),
);
