// The text and JUnit forms of a sweep's report.
import { formatJUnit, type JUnitCase } from '../../checkers/junit.ts';
import { append } from '../../runtime/collections/collections.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { excerptLog } from '../../checkers/test-controller/run/evidence.ts';
import type { Coverage } from '../../checkers/report.ts';
import { seconds } from '../../checkers/test-controller/run/stopwatch.ts';
import type {
  ControllerFinding as Finding,
  ControllerWarning,
  SweepDiagnosis as Diagnosis,
  SweepRun as RunResult,
  TestControllerReport as Report,
} from '../../checkers/test-controller/model/types.ts';
import { quoteArgument } from '../../runtime/shell/terminal-shell.ts';
import { formatCoverage, formatJson, formatNotes, joinSections } from '../output/checker-report.ts';
import { defuseCommands } from '../output/github.ts';
import { colorize } from '../output/colors.ts';

/** How much of a report a format shows. */
interface Limits {
  /** For differences and details. */
  readonly maxItems: number;
  readonly maxLogLines: number;
  readonly maxWarningsPerType: number;
  /** For the runs that show the same finding or warning. */
  readonly maxOtherRuns: number;
  /** For what was checked, and for the unused permissions. */
  readonly maxScopeLines: number;
  readonly maxNotChecked: number;
  readonly groupsRepeats: boolean;
}

const unlimited: Limits = {
  maxItems: Infinity,
  maxLogLines: Infinity,
  maxWarningsPerType: Infinity,
  maxOtherRuns: Infinity,
  maxScopeLines: Infinity,
  maxNotChecked: Infinity,
  groupsRepeats: false,
};

const textLimits: Limits = {
  maxItems: 10,
  maxLogLines: 5,
  maxWarningsPerType: 8,
  maxOtherRuns: 3,
  maxScopeLines: 12,
  maxNotChecked: 30,
  groupsRepeats: true,
};

/** With these, a finding and the verdict fit on one screen. */
const limitsWithFindings: Limits = { ...textLimits, maxWarningsPerType: 2, maxNotChecked: 6 };

/** Puts the label before the first line, and aligns the others with it. */
const withLabel = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, index) => `  ${(index === 0 ? `${label}:` : '').padEnd(12)}${line}`);

const truncateLines = (lines: readonly string[], max = textLimits.maxItems): readonly string[] =>
  lines.length <= max ? lines : [...lines.slice(0, max), `(${lines.length - max} more)`];

/** Replaces equal lines that follow each other with one. */
function groupRepeats(lines: readonly string[]): string[] {
  const groups: { readonly line: string; count: number }[] = [];
  for (const line of lines) {
    const last = groups.at(-1);
    if (last?.line === line) last.count += 1;
    else groups.push({ line, count: 1 });
  }
  return groups.map(({ line, count }) => (count === 1 ? line : `${line} (${count} times)`));
}

/** Findings that show the same harm. */
export interface FindingGroup {
  readonly first: Finding;
  readonly otherRuns: string[];
}

export function groupFindings(findings: readonly Finding[]): FindingGroup[] {
  const groups = new Map<number, FindingGroup>();
  for (const finding of findings) {
    const group = groups.get(finding.group);
    if (group === undefined) groups.set(finding.group, { first: finding, otherRuns: [] });
    else group.otherRuns.push(finding.run);
  }
  return [...groups.values()];
}

export function findingLines({ first, otherRuns }: FindingGroup, limits = textLimits): string[] {
  const condense = (lines: readonly string[]): readonly string[] =>
    limits.groupsRepeats ? groupRepeats(lines) : lines;
  return [
    `FINDING: ${first.summary}`,
    ...withLabel('Fault', [first.fault, ...(first.faultDetails ?? [])]),
    ...withLabel('Difference', truncateLines(first.differences, limits.maxItems)),
    ...withLabel('Requests', condense(first.requests)),
    ...withLabel('Log', excerptLog(condense(first.log), limits.maxLogLines)),
    ...withLabel('Pods', first.podLog ?? []),
    ...withLabel('Hint', first.hint === undefined ? [] : [first.hint]),
    ...withLabel('Replay', [first.replay]),
    ...withLabel('Also in', truncateLines(otherRuns, limits.maxOtherRuns)),
  ];
}

export const diagnosisLines = (diagnosis: Diagnosis, limits = textLimits): string[] => [
  `INCONCLUSIVE: ${diagnosis.message}`,
  ...truncateLines(diagnosis.details, limits.maxItems).map((line) => `  ${line}`),
  ...withLabel(
    'Requests',
    limits.groupsRepeats ? groupRepeats(diagnosis.requests) : diagnosis.requests,
  ),
  ...withLabel('Log', limits.groupsRepeats ? groupRepeats(diagnosis.log) : diagnosis.log),
  ...withLabel('Pods', diagnosis.podLog ?? []),
];

export const inconclusiveLines = (run: RunResult, limits = textLimits): string[] => [
  `INCONCLUSIVE: ${run.reason ?? ''}`,
  ...withLabel('Fault', [run.fault]),
  ...withLabel('Details', truncateLines(run.details ?? [], limits.maxItems)),
  ...withLabel('Replay', [run.replay]),
];

/** Runs with the same reason and details share one block. */
function inconclusiveBlocks(runs: readonly RunResult[]): string[][] {
  const groups = Map.groupBy(
    runs.filter(({ result }) => result === 'inconclusive'),
    ({ reason, details }) => JSON.stringify([reason, details]),
  );
  return [...groups.values()].map((group) => {
    const otherRuns = group.slice(1).map(({ id }) => id);
    return [
      ...group.slice(0, 1).flatMap((first) => inconclusiveLines(first)),
      ...withLabel('Also in', truncateLines(otherRuns, textLimits.maxOtherRuns)),
    ];
  });
}

function warningLines({ warnings, acceptPatterns }: Report, limits: Limits): string[] {
  const byType = new Map<string, ControllerWarning[]>();
  for (const warning of warnings)
    if (warning.ignored !== true) append(byType, warning.type, warning);
  return [...byType].flatMap(([type, group]) => {
    const lines = group.map(
      ({ message, runs }) =>
        `Warning: ${message} (${truncateLines(runs, limits.maxOtherRuns).join(', ')}) [${type}]`,
    );
    const lastErrors = new Set(group.flatMap(({ lastError }) => lastError ?? []));
    return [
      ...truncateLines(lines, limits.maxWarningsPerType),
      ...withLabel('Log', truncateLines([...lastErrors], limits.maxLogLines)),
      `  ${adviseAcceptance(type, acceptPatterns?.[type])}`,
    ];
  });
}

const notesWithRuns = ({ notes }: Report, limits: Limits): Report['notes'] =>
  notes.map((note) => {
    if (note.runs === undefined) return note;
    const runs = truncateLines(note.runs, limits.maxOtherRuns).join(', ');
    return { ...note, message: `${note.message} (${runs})` };
  });

function adviseAcceptance(type: string, pattern: string | undefined): string {
  const narrow = pattern
    ? `, or --accept ${quoteArgument(`${type}=${pattern}`)} for one object`
    : '';
  return `If that is intended, pass --accept ${type}${narrow}.`;
}

/** The line that counts the rest never stands for only one. */
const truncateScope = (lines: readonly string[], max: number): readonly string[] =>
  lines.length <= max + 1
    ? lines
    : [...lines.slice(0, max), `... and ${lines.length - max} more, which -o json lists`];

function permissionLines({ unusedPermissions = [] }: Report, limits: Limits): string[] {
  const lines = truncateScope(unusedPermissions, limits.maxScopeLines).map((line) => `  ${line}`);
  return lines.length === 0 ? [] : ['Permissions that no run used:', ...lines];
}

const coverageLines = ({ checked, notChecked }: Coverage, limits: Limits): string[] =>
  formatCoverage({
    checked: truncateScope(checked, limits.maxScopeLines),
    notChecked: truncateScope(notChecked, limits.maxNotChecked),
  });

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
  const scripted = report.hasScriptedCommands
    ? ' The commands in Pods were only scripted, and did not run.'
    : '';
  const stuck = report.stuckReason ? ` The clean runs look stuck: ${report.stuckReason}.` : '';
  return `${heading}.${runCounts} Time: ${seconds(durationMs)}.${stuck}${scripted}${remarks && ` See ${remarks} above.`}`;
}

const toPrintable = (lines: readonly string[]): string[] =>
  lines.map((line) => printable(line.replaceAll('\t', '  ')));
const toText = (lines: readonly string[]): string => toPrintable(lines).join('\n');

const resultColors = { passed: 'create', failed: 'delete', inconclusive: 'update' } as const;
type Color = Parameters<typeof colorize>[0];
const withHeading = (color: Color, lines: readonly string[]): string[] =>
  toPrintable(lines).map((line) => line.replace(/^[A-Z]\w+/, (word) => colorize(color, word)));

/** The sections are in the order of their urgency, but scripts expect the verdict in the last line. */
function formatText(report: Report): string {
  const { result, findings, runs, diagnosis, coverage } = report;
  const hasFindings = findings.length > 0;
  const limits = hasFindings ? limitsWithFindings : textLimits;
  // The lists of checked writes and unused permissions matter once the findings are fixed.
  const scope = hasFindings
    ? [coverageLines({ checked: [], notChecked: coverage.notChecked }, limits)]
    : [coverageLines(coverage, limits), toPrintable(permissionLines(report, limits))];
  return joinSections([
    ...groupFindings(findings).map((group) => withHeading('delete', findingLines(group))),
    ...inconclusiveBlocks(runs).map((lines) => withHeading('update', lines)),
    diagnosis === undefined ? [] : withHeading('update', diagnosisLines(diagnosis)),
    withHeading('update', warningLines(report, limits)),
    formatNotes(notesWithRuns(report, limits), hasFindings ? 1 : 3),
    ...(diagnosis === undefined || coverage.checked.length > 0 ? scope : []),
    withHeading(resultColors[result], [summaryLine(report)]),
  ]);
}

function formatAsJUnit(report: Report): string {
  const { findings, runs, diagnosis } = report;
  const failureOf = (id: string): JUnitCase['outcome'] => {
    const runFindings = findings.filter(({ run }) => run === id);
    const message = runFindings.map(({ summary }) => summary).join('; ');
    const details = toText(
      runFindings.flatMap((first) => findingLines({ first, otherRuns: [] }, unlimited)),
    );
    return runFindings.length === 0 ? undefined : { type: 'failure', message, details };
  };
  const outcomeOf = (run: RunResult): JUnitCase['outcome'] => {
    const { result, reason: message = 'the sweep ended before this run' } = run;
    if (result === 'passed') return undefined;
    if (result !== 'inconclusive') return { type: 'skipped', message };
    return { type: 'error', message, details: toText(inconclusiveLines(run, unlimited)) };
  };
  const notes = notesWithRuns(report, unlimited).filter(({ ignored }) => ignored !== true);
  const remarks = [
    ...warningLines(report, unlimited),
    ...notes.map(({ message }) => `Note: ${message}`),
  ];
  const output = toText([
    ...remarks,
    ...permissionLines(report, unlimited),
    ...coverageLines(report.coverage, unlimited),
  ]);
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
    const details = toText(diagnosisLines(diagnosis, unlimited));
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
  text: (report) => defuseCommands(formatText(report)),
  json: formatJson,
  junit: formatAsJUnit,
};
