// The result of a sweep, which is also its JSON output, and its text and JUnit forms.
import { formatJUnit, type JUnitCase } from '../../checkers/junit.js';
import { printable } from '../../runtime/sanitize.js';
import { excerptLog } from '../../checkers/test-controller/evidence.js';
import { seconds } from '../../checkers/test-controller/run.js';
import type {
  ControllerFinding as Finding,
  SweepDiagnosis as Diagnosis,
  SweepRun as RunResult,
  TestControllerReport as Report,
} from '../../checkers/test-controller/types.js';

const maxDifferences = 10;
const maxFindingLogLines = 5;

const pluralize = (number: number, noun: string): string =>
  `${number} ${noun}${number === 1 ? '' : 's'}`;

/** Puts the label before the first line, and aligns the others with it. */
const withLabel = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, index) => `  ${(index === 0 ? `${label}:` : '').padEnd(12)}${line}`);

const truncateLines = (lines: readonly string[]): readonly string[] =>
  lines.length <= maxDifferences
    ? lines
    : [...lines.slice(0, maxDifferences), `(${lines.length - maxDifferences} more)`];

const findingLines = (finding: Finding, otherRuns: readonly string[] = []): string[] => [
  `FINDING: ${finding.summary}`,
  ...withLabel('Fault', [finding.fault]),
  ...withLabel('Difference', truncateLines(finding.differences)),
  ...withLabel('Requests', finding.requests),
  ...withLabel('Log', excerptLog(finding.log, maxFindingLogLines)),
  ...withLabel('Replay', [finding.replay]),
  ...withLabel('Also in', otherRuns),
];

const diagnosisLines = ({ message, details, requests, log }: Diagnosis): string[] => [
  `INCONCLUSIVE: ${message}`,
  ...truncateLines(details).map((line) => `  ${line}`),
  ...withLabel('Requests', requests),
  ...withLabel('Log', log),
];

const inconclusiveLines = ({ reason = '', fault, details = [], replay }: RunResult): string[] => [
  `INCONCLUSIVE: ${reason}`,
  ...withLabel('Fault', [fault]),
  ...withLabel('Details', truncateLines(details)),
  ...withLabel('Replay', [replay]),
];

const noteLines = ({ warnings, unusedPermissions = [] }: Report): string[][] => [
  warnings.map(({ message, runs }) => `Warning: ${message} (${runs.join(', ')})`),
  unusedPermissions.length === 0
    ? []
    : ['Permissions that no run used:', ...unusedPermissions.map((line) => `  ${line}`)],
];

/** Findings with the same differences are shown once. */
function groupFindings(findings: readonly Finding[]): Finding[][] {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) {
    const key = JSON.stringify([finding.type, finding.differences]);
    groups.set(key, [...(groups.get(key) ?? []), finding]);
  }
  return [...groups.values()];
}

function summaryLine({ result, findings, runs, durationMs }: Report): string {
  const counts = (['passed', 'failed', 'inconclusive', 'not-run', 'not-applicable'] as const)
    .map((type) => ({ type, number: runs.filter((run) => run.result === type).length }))
    .filter(({ number }) => number > 0)
    .map(({ type, number }) => `${number} ${type.replace('-', ' ')}`);
  const heading = {
    passed: 'Passed: no findings',
    failed: `Failed: ${pluralize(groupFindings(findings).length, 'finding')}`,
    inconclusive: 'Inconclusive',
  }[result];
  const runCounts = counts.length === 0 ? '' : ` Runs with a fault: ${counts.join(', ')}.`;
  return `${heading}.${runCounts} Time: ${seconds(durationMs)}.`;
}

const toText = (lines: readonly string[]): string =>
  lines.map((line) => printable(line.replaceAll('\t', '  '))).join('\n');

function formatText(report: Report): string {
  const { findings, runs, diagnosis } = report;
  const blocks = [
    ...groupFindings(findings).map(([first, ...others]) =>
      first === undefined
        ? []
        : findingLines(
            first,
            others.map(({ run }) => run),
          ),
    ),
    ...runs.filter(({ result }) => result === 'inconclusive').map(inconclusiveLines),
    ...noteLines(report),
    diagnosis === undefined ? [] : diagnosisLines(diagnosis),
    [summaryLine(report)],
  ];
  return `${blocks
    .filter((lines) => lines.length > 0)
    .map(toText)
    .join('\n\n')}\n`;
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
  const cases: JUnitCase[] = [
    { name: 'clean', outcome: failureOf('clean'), output: toText(noteLines(report).flat()) },
    ...runs.map((run) => ({
      name: run.id,
      outcome: failureOf(run.id) ?? outcomeOf(run),
      durationMs: run.durationMs,
    })),
  ];
  if (diagnosis !== undefined) {
    const details = toText(diagnosisLines(diagnosis));
    cases.push({ name: 'sweep', outcome: { type: 'error', message: diagnosis.message, details } });
  }
  return formatJUnit('frontdesk test-controller', [{ name: 'test-controller', cases }]);
}

export const formatters: Record<'text' | 'json' | 'junit', (report: Report) => string> = {
  text: formatText,
  json: (report) => `${JSON.stringify(report, null, 2)}\n`,
  junit: formatAsJUnit,
};
