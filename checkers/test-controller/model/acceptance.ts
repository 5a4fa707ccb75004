// With --fail-on-warning or --fail-on-note, a warning or a note fails the sweep unless a rule of
// --accept covers it. For example, `drift=ConfigMap *` covers each `drift` warning about a ConfigMap.
import { matchesPattern } from '../../../runtime/text/wildcard.ts';

export interface AcceptRule {
  readonly type: string;
  /** The start of the message, in which `*` stands for any text. */
  readonly pattern: string;
}

/**
 * A rule covers its own type. One for `controller-exit` also covers the milder `exit-not-repeated`,
 * in which the controller exited once, but not when the run was repeated.
 */
const coversType = (rule: AcceptRule, type: string): boolean =>
  rule.type === type || (rule.type === 'controller-exit' && type === 'exit-not-repeated');

export const isAccepted = (rules: readonly AcceptRule[], type: string, message: string): boolean =>
  rules.some((rule) => coversType(rule, type) && matchesPattern(`${rule.pattern}*`, message));
