// Collects the observations of one phase's steps, such as a missing CRD for which they create a
// stand-in. The log becomes a part of that phase's result.
import type { ToolError } from '../rules/moments.ts';
import type { RuleProblem } from '../rules/rule.ts';
import type { TryCommand } from '../types.ts';

/** A failure that no rule explains, such as a rejected manifest or a wait that timed out. */
export interface RunError extends ToolError {
  /** The tool's own error, if it comes from a step. */
  readonly cause?: ToolError;
  /** True if only some deliveries failed, so that the later phases can still run. */
  readonly isPartial?: boolean;
}

export class StepLog {
  readonly problems: RuleProblem[] = [];
  readonly errors: RunError[] = [];
  /** Lines for the report's "Not checked" section. */
  readonly notChecked: string[] = [];
  /** The user's command with its exit code, once it has ended. */
  command: TryCommand | undefined;
}
