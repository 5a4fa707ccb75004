// The HTML form of the report of `frontdesk try`: its phases, its findings and its requests.
import type { CheckedCluster } from '../../checkers/checked-cluster.js';
import { describeObject } from '../../checkers/report.js';
import type { TryFinding, TryReport } from '../../checkers/try/types.js';
import type { ReportFinding, ReportSummary } from '../../console/report/report-types.js';
import { findingsOfNotes, formatCommand, writeHtmlReport } from '../output/html-report.js';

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

function summarize({ report, argv, text, output }: TryResult): ReportSummary {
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
  return {
    title: formatCommand('try', argv),
    verdict: report.ok
      ? { label: 'Passed', outcome: 'passed' }
      : { label: 'Failed', outcome: 'error' },
    grid: { title: 'Phase', columns: ['Result'], rows },
    findings: [...failures, ...findings.map(toEntry), ...findingsOfNotes(report.notes)],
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
