// The match conditions of webhooks and policies: few, named, each with an expression (apiserver/kinds/admissionregistration/cel-validation.ts compiles them).
import { all, type Fact, list, required, unique } from '../../validation/validators.js';
import { itemsMax, qualifiedName } from '../../validation/value-validators.js';

/** A CEL expression, or what else is no use when it is blank. */
export const expression =
  (why?: string): Fact =>
  (value, at) => {
    if (typeof value !== 'string' || value.trim() === '') at.required('', why);
  };

export const matchConditions = all(
  itemsMax(64),
  list({ expression: expression(), name: [required(qualifiedName), unique] }),
);
