// `try` cannot decrypt what SOPS has encrypted, so a variable or a chart's value gets a substitute.
// A problem that quotes one may not exist with the real value.
import { createHash } from 'node:crypto';
import type { RuleAssumption, RuleProblem } from '../rule.js';

export const hiddenValuePrefix = 'sopsvalue';

/** The 16 characters are a valid name, label, host name and base64 text. */
export const hiddenValueFor = (name: string): string =>
  hiddenValuePrefix + createHash('sha256').update(name).digest('hex').slice(0, 7);

/** An expression such as `${name^^}` may have changed the case. */
export const hasHiddenValue = (text: string): boolean =>
  text.toLowerCase().includes(hiddenValuePrefix);

/** It belongs to no rule, and applies to all. */
export const encryptedValueIsValid: RuleAssumption<RuleProblem> = {
  name: 'encrypted-value-is-valid',
  summary: 'A value that SOPS has encrypted is valid, although its substitute is not.',
  explain: ({ message, evidence = '', target }) =>
    [message, evidence, target?.name ?? ''].some(hasHiddenValue) &&
    'this does not happen with the value that SOPS has encrypted',
};
