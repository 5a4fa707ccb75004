// The text and JUnit forms of a sweep's report.
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import { formatJUnit, type JUnitCase } from '../../checkers/junit.js';
import { printable } from '../../runtime/sanitize.js';
import { excerptLog } from '../../checkers/test-controller/evidence.js';
import { append } from '../../checkers/append.js';
import { pluralize } from '../../checkers/report.js';
import { seconds } from '../../checkers/test-controller/run.js';
import type {
  ControllerFinding as Finding,
  ControllerWarning,
  SweepDiagnosis as Diagnosis,
  SweepRun as RunResult,
  TestControllerReport as Report,
} from '../../checkers/test-controller/types.js';
import { formatCoverage, formatJson, formatNotes, joinSections } from '../output/checker-report.js';
import { colorize } from '../output/colors.js';

const maxDifferences = 10;
const maxFindingLogLines = 5;
const maxWarningsPerType = 8;
const maxCoverageLines = 30;

/** Puts the label before the first line, and aligns the others with it. */
const withLabel = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, index) => `  ${(index === 0 ? `${label}:` : '').padEnd(12)}${line}`);

const truncateLines = (lines: readonly string[], max = maxDifferences): readonly string[] =>
  lines.length <= max ? lines : [...lines.slice(0, max), `(${lines.length - max} more)`];

export const findingLines = (finding: Finding, otherRuns: readonly string[] = []): string[] => [
  `FINDING: ${finding.summary}`,
  ...withLabel('Fault', [finding.fault]),
  ...withLabel('Difference', truncateLines(finding.differences)),
  ...withLabel('Requests', finding.requests),
  ...withLabel('Log', excerptLog(finding.log, maxFindingLogLines)),
  ...withLabel('Hint', finding.hint === undefined ? [] : [finding.hint]),
  ...withLabel('Replay', [finding.replay]),
  ...withLabel('Also in', truncateLines(otherRuns)),
];

export const diagnosisLines = ({ message, details, requests, log }: Diagnosis): string[] => [
  `INCONCLUSIVE: ${message}`,
  ...truncateLines(details).map((line) => `  ${line}`),
  ...withLabel('Requests', requests),
  ...withLabel('Log', log),
];

export const inconclusiveLines = (run: RunResult): string[] => [
  `INCONCLUSIVE: ${run.reason ?? ''}`,
  ...withLabel('Fault', [run.fault]),
  ...withLabel('Details', truncateLines(run.details ?? [])),
  ...withLabel('Replay', [run.replay]),
];

function warningLines({ warnings }: Report): string[] {
  const byType = new Map<string, ControllerWarning[]>();
  for (const warning of warnings)
    if (warning.ignored !== true) append(byType, warning.type, warning);
  return [...byType].flatMap(([type, group]) => {
    const lines = group.map(
      ({ message, runs }) => `Warning: ${message} (${truncateLines(runs, 3).join(', ')}) [${type}]`,
    );
    // The text after the name keeps the pattern from matching longer names.
    const [object] = /^[A-Z]\S* [^\s,]+?(?::| is)/.exec(group[0]?.message ?? '') ?? [];
    const narrow = object && `, or --accept ${shellQuote(`${type}=${object}`)} for one object`;
    return [
      ...truncateLines(lines, maxWarningsPerType),
      ...withLabel(
        'Log',
        group.flatMap(({ lastError }) => lastError ?? []),
      ),
      `  If that is intended, pass --accept ${type}${narrow ?? ''}.`,
    ];
  });
}

const permissionLines = ({ unusedPermissions = [] }: Report): string[] =>
  unusedPermissions.length === 0
    ? []
    : ['Permissions that no run used:', ...unusedPermissions.map((line) => `  ${line}`)];

const coverageLines = ({ coverage: { checked, notChecked } }: Report): string[] =>
  formatCoverage({
    checked: truncateLines(checked, maxCoverageLines),
    notChecked: truncateLines(notChecked, maxCoverageLines),
  });

function groupFindings(findings: readonly Finding[]): Finding[][] {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) append(groups, String(finding.group), finding);
  return [...groups.values()];
}

function describeRemarks({ warnings, notes }: Report): string[] {
  const count = (items: readonly { ignored?: boolean | undefined }[], noun: string): string[] => {
    const { length } = items.filter(({ ignored }) => ignored !== true);
    return length === 0 ? [] : [pluralize(length, noun)];
  };
  return [...count(warnings, 'warning'), ...count(notes, 'note')];
}

function summaryLine(report: Report): string {
  const { result, findings, runs, durationMs } = report;
  const labels = runs.map((run) => (run.sampledOut ? 'sampled out' : run.result.replace('-', ' ')));
  const counts = ['passed', 'failed', 'inconclusive', 'not run', 'not applicable', 'sampled out']
    .map((label) => ({ label, number: labels.filter((each) => each === label).length }))
    .filter(({ number }) => number > 0)
    .map(({ label, number }) => `${number} ${label}`);
  const { length } = groupFindings(findings);
  const heading = {
    passed: 'Passed: no findings',
    failed: `Failed: ${length === 0 ? 'no findings' : pluralize(length, 'finding')}`,
    inconclusive: 'Inconclusive',
  }[result];
  const remarks = describeRemarks(report).join(' and ');
  const runCounts = counts.length === 0 ? '' : ` Runs with a fault: ${counts.join(', ')}.`;
  return `${heading}.${runCounts} Time: ${seconds(durationMs)}.${remarks && ` See ${remarks} above.`}`;
}

const toPrintable = (lines: readonly string[]): string[] =>
  lines.map((line) => printable(line.replaceAll('\t', '  ')));
const toText = (lines: readonly string[]): string => toPrintable(lines).join('\n');

const resultColors = { passed: 'create', failed: 'delete', inconclusive: 'update' } as const;
type Color = Parameters<typeof colorize>[0];
const withHeading = (color: Color, lines: readonly string[]): string[] =>
  toPrintable(lines).map((line) => line.replace(/^[A-Z]\w+/, (word) => colorize(color, word)));

function formatText(report: Report): string {
  const { result, findings, runs, diagnosis } = report;
  // The end of the output is read first, so the findings come last.
  return joinSections([
    diagnosis === undefined ? coverageLines(report) : [],
    toPrintable(permissionLines(report)),
    formatNotes(report.notes),
    withHeading('update', warningLines(report)),
    ...runs
      .filter((run) => run.result === 'inconclusive')
      .map((run) => withHeading('update', inconclusiveLines(run))),
    ...groupFindings(findings).map(([first, ...others]) => {
      const otherRuns = others.map(({ run }) => run);
      return first === undefined ? [] : withHeading('delete', findingLines(first, otherRuns));
    }),
    diagnosis === undefined ? [] : withHeading('update', diagnosisLines(diagnosis)),
    withHeading(resultColors[result], [summaryLine(report)]),
  ]);
}

function formatAsJUnit(report: Report): string {
  const { findings, runs, diagnosis } = report;
  const failureOf = (id: string): JUnitCase['outcome'] => {
    const runFindings = findings.filter(({ run }) => run === id);
    const message = runFindings.map(({ summary }) => summary).join('; ');
    const details = toText(runFindings.flatMap((finding) => findingLines(finding)));
    return runFindings.length === 0 ? undefined : { type: 'failure', message, details };
  };
  const outcomeOf = (run: RunResult): JUnitCase['outcome'] => {
    const { result, reason: message = 'the sweep ended before this run' } = run;
    if (result === 'passed') return undefined;
    if (result !== 'inconclusive') return { type: 'skipped', message };
    return { type: 'error', message, details: toText(inconclusiveLines(run)) };
  };
  const notes = report.notes.filter(({ ignored }) => ignored !== true);
  const remarks = [...warningLines(report), ...notes.map(({ message }) => `Note: ${message}`)];
  const output = toText([...remarks, ...permissionLines(report), ...coverageLines(report)]);
  const cases: JUnitCase[] = [
    { name: 'clean', outcome: failureOf('clean'), output, durationMs: report.cleanRunsDurationMs },
    ...runs.map((run) => ({
      name: run.id,
      outcome: failureOf(run.id) ?? outcomeOf(run),
      durationMs: run.durationMs,
    })),
  ];
  if (report.result === 'failed' && findings.length === 0) {
    const [message, details] = [describeRemarks(report).join(' and '), toText(remarks)];
    cases.push({ name: 'warnings and notes', outcome: { type: 'failure', message, details } });
  }
  if (diagnosis !== undefined) {
    const details = toText(diagnosisLines(diagnosis));
    cases.push({ name: 'sweep', outcome: { type: 'error', message: diagnosis.message, details } });
  }
  return formatJUnit('frontdesk test-controller', [{ name: 'test-controller', cases }]);
}

export const reportWithoutRuns = (message: string): Report => ({
  result: 'inconclusive',
  diagnosis: { message, details: [], requests: [], log: [] },
  findings: [],
  warnings: [],
  notes: [],
  coverage: { checked: [], notChecked: [] },
  unusedPermissions: undefined,
  runs: [],
  cleanRunsDurationMs: 0,
  durationMs: 0,
});

export const formatters: Record<'text' | 'json' | 'junit', (report: Report) => string> = {
  text: formatText,
  json: formatJson,
  junit: formatAsJUnit,
};
