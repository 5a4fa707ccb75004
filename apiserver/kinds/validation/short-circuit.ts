// Runs validators in sequence, with the option to stop early after an error.
import type { Rule } from './validators.js';

export interface Step<Scope> {
  readonly rule: Rule<Scope>;
  /**
   * If this step reports an error, skips the later steps, whose errors would only follow from it.
   */
  readonly isDecisive?: true;
}

export const inSteps =
  <Scope>(...steps: readonly Step<Scope>[]): Rule<Scope> =>
  (object, at) => {
    for (const { rule, isDecisive } of steps) {
      const before = at.errors.length;
      rule(object, at);
      if (isDecisive && at.errors.length > before) return;
    }
  };
