// Validates the `matchConditions` of webhooks and admission policies. Their expressions are
// compiled in cel-validation.ts.
import { all, type Fact, list, required, unique } from '../../validation/validators.js';
import { itemsMax, qualifiedName } from '../../validation/value-validators.js';

/** Requires a non-blank string, such as a CEL expression. */
export const expression =
  (why?: string): Fact =>
  (value, at) => {
    if (typeof value !== 'string' || value.trim() === '') at.required('', why);
  };

export const matchConditions = all(
  itemsMax(64),
  list({ expression: expression(), name: [required(qualifiedName), unique] }),
);
