// Runs validators in sequence, with the option to stop early after an error.
import type { ObjectValidator } from './validators.js';

export interface ValidationStep<Scope> {
  readonly rule: ObjectValidator<Scope>;
  /**
   * If this step reports an error, skips the later steps, whose errors would only follow from it.
   */
  readonly stopsOnError?: true;
}

export const shortCircuit =
  <Scope>(...steps: readonly ValidationStep<Scope>[]): ObjectValidator<Scope> =>
  (object, at) => {
    for (const { rule, stopsOnError } of steps) {
      const before = at.errors.length;
      rule(object, at);
      if (stopsOnError && at.errors.length > before) return;
    }
  };
