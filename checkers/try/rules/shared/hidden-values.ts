// Downgrades a problem that quotes the substitute of an unknown value.
import { hasHiddenValue } from '../../../repository/model/hidden-values.ts';
import type { RuleAssumption, RuleProblem } from '../rule.ts';
import { splitComplaints, withoutObject } from './complaints.ts';

/** It belongs to no rule, and applies to all. */
export const unknownValueIsValid: RuleAssumption<RuleProblem> = {
  name: 'unknown-value-is-valid',
  summary:
    'The real value, such as an encrypted IP address, is valid, although its substitute is not.',
  explain: ({ message, evidence = '', target }) =>
    (splitComplaints(message).map(withoutObject).every(hasHiddenValue) ||
      [evidence, target?.name ?? ''].some(hasHiddenValue)) &&
    'this does not happen with the real value, which is encrypted or not in the project',
};
