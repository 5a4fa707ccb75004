// The error for a Flux or Argo CD source that `try` cannot render, such as a chart in a remote
// registry. By itself it does not fail the run: the report lists the source under "Not checked".
import type { RuleProblem } from '../../rules/rule.js';

/** The message completes "not rendered, because". */
export class NotRendered extends Error {
  /** Is reported as well, if the reason is a likely mistake, such as a misspelled path. */
  readonly problem: RuleProblem | undefined;

  constructor(reason: string, problem?: RuleProblem) {
    super(reason);
    this.problem = problem;
  }
}
