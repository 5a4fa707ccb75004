// The errors that end a run or the whole sweep without a finding.
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { flagOf } from '../../option-table.ts';
import type { SweepDiagnosis, TestControllerOptions } from './types.ts';

/** A run has neither passed nor failed. If it is a clean run, this ends the sweep. */
export class InconclusiveError extends Error {
  readonly details: readonly string[];

  constructor(message: string, details: readonly string[] = []) {
    super(message);
    this.details = details;
  }
}

/** The clean runs cannot serve as the expected result, which ends the sweep. */
export class DiagnosisError extends Error {
  readonly diagnosis: SweepDiagnosis;

  constructor(diagnosis: SweepDiagnosis) {
    super(diagnosis.message);
    this.diagnosis = diagnosis;
  }
}

/** Turns either error above into the report's reason for ending early. Rethrows any other error. */
export function diagnosisOf(error: unknown): SweepDiagnosis {
  if (error instanceof DiagnosisError) return error.diagnosis;
  if (!(error instanceof InconclusiveError)) throw error;
  return { message: error.message, details: [], requests: [], log: [] };
}

/** A well-formed value has proved wrong, such as a --service-account that no manifest defines. */
export class OptionError extends UsageError {
  readonly option: keyof TestControllerOptions;
  readonly problem: string;

  constructor(option: keyof TestControllerOptions, problem: string) {
    super(`${flagOf(option)}: ${problem}`);
    this.option = option;
    this.problem = problem;
  }
}

/** The controller cannot run, and `details` say how to fix that. */
export class SetupError extends InconclusiveError {
  /** The line of the log that shows the problem. Undefined if none was recognized. */
  readonly line: string | undefined;

  constructor(message: string, problem: { hints: readonly string[]; line?: string | undefined }) {
    super(message, problem.hints);
    this.line = problem.line;
  }
}

/** The cluster rejects a manifest of a step. */
export class SampleError extends InconclusiveError {
  /** The lines of the controller's log that concern the rejection. */
  readonly log: readonly string[];

  constructor(message: string, advice: string, log: readonly string[] = []) {
    super(message, [`Try: ${advice}`]);
    this.log = log;
  }
}
