// The data of a failure report, which the console and the HTML file both display.
import type {
  FaultAction,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';

/** The change of one key. */
export interface ObjectChange {
  readonly key: string;
  readonly revision: number;
  readonly type: 'created' | 'updated' | 'deleted';
  /** Lines of YAML, each starting with `+`, `-`, a space, or `@` for a remark. */
  readonly diff: string;
}

/** The faults of a sweep that hold a request while they do something else. */
export type HoldPurpose = 'crash' | 'conflict';

/** A request, or a write of an in-process client, which has no request and a negative ID. */
export interface LogRow extends Omit<RequestRecord, 'fault'> {
  readonly fault?: { readonly id: number; readonly type: FaultAction['type'] | HoldPurpose };
  readonly changes?: readonly ObjectChange[];
}

/** Everything that happened in one cluster. */
export interface RunLog {
  readonly title: string;
  /** Oldest first. */
  readonly rows: readonly LogRow[];
  /** The ID of the row that is selected at first. */
  readonly focusId: number | undefined;
  /** Sentences that say what the log leaves out. */
  readonly omissions: readonly string[];
}

export type Outcome = 'passed' | 'error' | 'warning' | 'note' | 'skipped';

export interface TextSection {
  readonly title: string;
  readonly text: string;
}

export interface ReportFinding extends TextSection {
  readonly outcome: Outcome;
  /** The titles of the runs to show side by side. Default: the first run. */
  readonly runs?: readonly string[];
  /** The object that the finding is about, whose requests a click shows. */
  readonly objectName?: string | undefined;
  /** Whether an earlier finding shows the same bug. Only the grid then leads to this one. */
  readonly isRepeat?: boolean;
  /** The command that repeats the run. */
  readonly replay?: string;
}

export interface GridCell {
  readonly label: string;
  readonly outcome: Outcome;
  readonly tooltip?: string;
  /** An index of `findings`. */
  readonly finding?: number | undefined;
}

/** The results of phases, or of each fault at each step or write. */
export interface ResultGrid {
  readonly title: string;
  readonly columns: readonly string[];
  /** The marks in the cells, each with its meaning as the tooltip. */
  readonly legend?: readonly GridCell[];
  readonly rows: readonly {
    readonly title: string;
    /** The results in each column. */
    readonly cells: readonly (readonly GridCell[])[];
  }[];
}

export interface ReportSummary {
  /** The name of the test, or the command. */
  readonly title: string;
  readonly verdict?: { readonly label: string; readonly outcome: Outcome };
  /** The moment of the failure, as an RFC 3339 timestamp in UTC. */
  readonly failedAt?: string;
  readonly sections: readonly TextSection[];
  readonly grid?: ResultGrid;
  readonly findings?: readonly ReportFinding[];
}

export interface Report extends ReportSummary {
  readonly runs: readonly RunLog[];
}
