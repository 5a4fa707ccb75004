// The HTML form of the report of `frontdesk try`: its phases, its findings and its requests.
import type { CheckedCluster } from '../../checkers/live/checked-cluster.ts';
import { describeObject } from '../../checkers/report.ts';
import { allPhases, defaultPhases } from '../../checkers/try/input/option-table.ts';
import type { TryRepositoryReport } from '../../checkers/try/cases/types.ts';
import type { TryFinding, TryPhase, TryReport } from '../../checkers/try/types.ts';
import type { ReportFinding, ReportSummary } from '../../console/report/report-types.ts';
import { findingsOfNotes, formatCommand, writeHtmlReport } from '../output/html-report.ts';
import type { NamedReport } from './diagnostics.ts';
import { namedReportsOf } from './summary.ts';

const phaseOutcomes = { passed: 'passed', failed: 'error', skipped: 'skipped' } as const;

const maxOutputLines = 200;
/** A command's lines are cut off at this length. */
const cutLineLength = 500;

/** The last lines of the progress, and of the output of the user's commands. */
export class OutputTail {
  readonly lines: string[] = [];

  readonly add = (line: string): void => {
    // The ellipsis lets the report recognize the start of a Secret's value before it.
    const marked = line.length === cutLineLength ? `${line}…` : line;
    if (this.lines.push(marked) > maxOutputLines) this.lines.shift();
  };
}

/** Returns an entry for each error, and for a failed command. Each ends with the last output. */
function describeFailures({ errors, command }: TryReport, output: OutputTail): ReportFinding[] {
  const failures = [...errors];
  if (command !== undefined && command.exitCode !== 0) {
    const awaited = (command.waitingFor ?? []).map((it) => `${describeObject(it)}: ${it.reason}`);
    failures.push([`The command exited with code ${command.exitCode}`, ...awaited].join('\n'));
  }
  const lastLines = output.lines.length > 0 ? ['', 'The output ended with:', ...output.lines] : [];
  return failures.map((error) => ({
    outcome: 'error',
    // The title ends at a colon. A fixed length could cut a Secret's value, and hide it from redaction.
    title: error.replace(/(?:: |\n)[^]*/, ''),
    text: [error, ...lastLines].join('\n'),
  }));
}

const toEntry = ({ severity, object, rule, message, phase }: TryFinding): ReportFinding => ({
  outcome: severity,
  title: `${describeObject(object)}: ${rule}${phase === undefined ? '' : ` (${phase})`}`,
  text: message,
  objectName: object?.name,
});

/** Returns the entries of a run, and a row of the grid for each of its phases. */
function describeRun(report: TryReport, output: OutputTail) {
  const failures = describeFailures(report, output);
  const findings = ['error', 'warning'].flatMap((severity) =>
    report.findings.filter((finding) => !finding.ignored && finding.severity === severity),
  );
  const rows = report.phases.map(({ name, result }) => {
    // A cell links to the first finding of its phase, by its position among all entries.
    const index = findings.findIndex(({ phase }) => phase === name);
    const finding = index < 0 ? undefined : failures.length + index;
    return { title: name, cells: [[{ label: result, outcome: phaseOutcomes[result], finding }]] };
  });
  const entries = [...failures, ...findings.map(toEntry), ...findingsOfNotes(report.notes)];
  return { findings: entries, rows };
}

const verdictOf = ({ ok }: { ok: boolean }): NonNullable<ReportSummary['verdict']> =>
  ok ? { label: 'Passed', outcome: 'passed' } : { label: 'Failed', outcome: 'error' };

function summarize({ report, argv, text, output }: TryResult): ReportSummary {
  const { findings, rows } = describeRun(report, output);
  return {
    title: formatCommand('try', argv),
    verdict: verdictOf(report),
    grid: { title: 'Phase', columns: ['Result'], rows },
    findings,
    sections: [{ title: 'The whole output', text }],
  };
}

interface TryResult {
  readonly report: TryReport;
  readonly argv: readonly string[];
  /** The report as the terminal shows it. */
  readonly text: string;
  readonly output: OutputTail;
  /** Undefined if the run could not start. */
  readonly cluster: CheckedCluster | undefined;
}

export const writeTryReport = (path: string, result: TryResult) =>
  writeHtmlReport(path, async () => {
    const recording = await result.cluster?.failureReports.record();
    const runs = new Map(recording === undefined ? [] : [['Requests', recording]]);
    return { summary: summarize(result), runs };
  });

/** Returns the entries of one case, and its row of the grid. `offset` entries come before them. */
function describeCase({ name, report }: NamedReport, columns: readonly TryPhase[], offset: number) {
  const { findings, rows } = describeRun(report, new OutputTail());
  const cells = columns.map((phase) => {
    const results = rows.find(({ title }) => title === phase)?.cells[0] ?? [];
    return results.map(({ finding, ...cell }) => {
      // The errors of a failed step come first, and belong to no finding.
      const index = finding ?? (cell.outcome === 'error' ? 0 : undefined);
      return { ...cell, finding: index === undefined ? undefined : offset + index };
    });
  });
  if (rows.length === 0) cells[0] = [{ label: 'failed', outcome: 'error', finding: offset }];
  const entries = findings.map((entry) => ({ ...entry, title: `${name}: ${entry.title}` }));
  return { entries, row: { title: name, cells } };
}

interface SummaryResult extends Pick<TryResult, 'argv' | 'text'> {
  readonly summary: TryRepositoryReport;
}

/** The requests of many clusters would not fit in one page, so this report has none. */
export const writeSummaryReport = (path: string, { summary, argv, text }: SummaryResult) =>
  writeHtmlReport(path, () => {
    const hasRollback = summary.cases.some(({ report }) =>
      report.phases.some(({ name }) => name === 'rollback'),
    );
    const columns = hasRollback ? allPhases : defaultPhases;
    const findings: ReportFinding[] = [];
    const rows = namedReportsOf(summary).map((each) => {
      const { entries, row } = describeCase(each, columns, findings.length);
      findings.push(...entries);
      return row;
    });
    const page = {
      title: formatCommand('try', argv),
      verdict: verdictOf(summary),
      grid: { title: 'Case', columns, rows },
      findings,
      sections: [{ title: 'The whole output', text }],
    };
    return { summary: page, runs: new Map() };
  });
