// What the SARIF and GitHub writers need to know about a finding of any checker.
import type { Severity } from '../../checkers/report.ts';

export interface Annotation {
  readonly rule: string;
  readonly severity: Severity;
  readonly message: string;
  /** Such as `Deployment default/web`. Unlike the message, it is the same in every run. */
  readonly subject: string;
  readonly source: AnnotatedRange | undefined;
  /** Whether a baseline accepts the finding. */
  readonly isSuppressed?: boolean;
}

/** Lines and columns count from 1. */
interface AnnotatedRange {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly line?: number;
  readonly column?: number | undefined;
  /** The column after the last character, on the same line. */
  readonly endColumn?: number | undefined;
}
