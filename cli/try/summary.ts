// The one report of several cases, in each output format. The text has a line for each case, and
// details only for those with findings, restarts or deletions.
import { formatJUnit, type JUnitSuite } from '../../checkers/junit.ts';
import type { FailOptions } from '../../checkers/report.ts';
import { reportOfRefusal } from '../../checkers/try/report/build-report.ts';
import type { TryCase, TryRepositoryReport } from '../../checkers/try/cases/types.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import { append } from '../../runtime/collections/collections.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { formatCoverage, formatJson, joinSections } from '../output/checker-report.ts';
import { colorize } from '../output/colors.ts';
import type { NamedReport } from './diagnostics.ts';
import { defuseCommands, formatGithub } from './github.ts';
import {
  countWarnings,
  describeFailedRun,
  describeNotChecked,
  describePass,
  describeToleratedWarnings,
  formatProblems,
  formatUpgradeChanges,
  hasCheckedNothing,
  nothingCheckedNotice,
  toJUnitSuites,
} from './report.ts';
import { formatSarif } from './sarif.ts';

/** A longer name does not move the column of the other cases. */
const maxNameWidth = 60;

/** An error that has kept all cases from running counts as one failed case. */
export const namedReportsOf = ({ cases, errors }: TryRepositoryReport): NamedReport[] => [
  ...errors.map((error) => ({ name: 'frontdesk try', report: reportOfRefusal(error) })),
  ...cases,
];

const hasProblems = (report: TryReport): boolean =>
  !report.ok ||
  countWarnings(report) > 0 ||
  report.findings.some(
    ({ ignoredByAnnotation, inOldVersion }) => ignoredByAnnotation ?? inOldVersion,
  );

/** The values files of one chart often have the same findings, which then share one section. */
function formatDetails(cases: readonly NamedReport[]): string[][] {
  const namesByDetails = new Map<string, string[]>();
  for (const { name, report } of cases) {
    const lines = [
      ...formatUpgradeChanges(report),
      ...(hasProblems(report) ? formatProblems(report).flat() : []),
    ];
    if (lines.length > 0 || hasProblems(report))
      append(namesByDetails, lines.join('\n'), printable(name));
  }
  return [...namesByDetails].map(([details, names]) => [
    `${names.join(',\n')}:`,
    ...details.split('\n').map((line) => `  ${line}`),
  ]);
}

function describeResult(report: TryReport, options: FailOptions): string {
  if (!report.ok) return describeFailedRun(report, options);
  const counts = {
    warning: countWarnings(report),
    note: report.notes.filter(({ ignored }) => ignored !== true).length,
    'ignored finding': report.findings.filter(({ ignored }) => ignored).length,
  };
  const remarks = Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([noun, count]) => pluralize(count, noun));
  const notice = hasCheckedNothing(report) ? ` ${nothingCheckedNotice}` : '';
  return describePass(report) + (remarks.length > 0 ? ` ${remarks.join(', ')}.` : '') + notice;
}

function formatMark(report: TryReport): string {
  if (!report.ok) return colorize('delete', 'FAIL');
  return countWarnings(report) > 0 ? colorize('update', 'warn') : colorize('create', 'ok  ');
}

function formatTable({ cases, skipped }: TryRepositoryReport, options: FailOptions): string[] {
  const rows = [
    ...skipped.map(({ path, reason }) => ({
      mark: colorize('quiet', 'skip'),
      name: path,
      result: `Skipped: ${reason}.`,
    })),
    ...cases.map(({ name, report }) => ({
      mark: formatMark(report),
      name,
      result: describeResult(report, options),
    })),
  ];
  const width = Math.min(maxNameWidth, Math.max(0, ...rows.map(({ name }) => name.length)));
  const lines = rows.map(
    ({ mark, name, result }) => `  ${mark}  ${printable(`${name.padEnd(width)}  ${result}`)}`,
  );
  return lines.length === 0 ? [] : ['Cases:', ...lines];
}

/** Lists each line once, and says which cases it applies to unless it applies to all. */
function listNotChecked(cases: readonly TryCase[]): string[] {
  const ran = cases.filter(({ report }) => report.phases.length > 0);
  const casesByLine = new Map<string, TryCase[]>();
  for (const each of ran)
    for (const line of new Set(each.report.coverage.notChecked)) append(casesByLine, line, each);
  return [...casesByLine]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([line, affected]) => {
      if (affected.length === ran.length) return line;
      const [first] = affected;
      if (affected.length === 1) return `${line} [${first?.name ?? ''}]`;
      const isOneProject = affected.every(({ path }) => path === first?.path);
      const project = isOneProject ? ` of ${first?.path ?? ''}` : '';
      return `${line} [${affected.length} cases${project}]`;
    });
}

export function describeNothingChecked({ skipped }: Pick<TryRepositoryReport, 'skipped'>): string {
  const reasons = [...new Set(skipped.map(({ reason }) => reason))];
  return printable(`Nothing was checked: each project is ${reasons.join(', or ')}.`);
}

function formatVerdict(summary: TryRepositoryReport): string[] {
  const { cases, skipped, errors } = summary;
  if (errors.length > 0) return ['Failed: no case could start.'];
  if (cases[0] === undefined) return [describeNothingChecked(summary)];
  const lines = [];
  const warningCount = cases.reduce((sum, { report }) => sum + countWarnings(report), 0);
  if (summary.ok && warningCount > 0) lines.push(describeToleratedWarnings(warningCount));
  const failedCount = cases.filter(({ report }) => !report.ok).length;
  const total = pluralize(cases.length, 'case');
  const verdict = summary.ok ? `Passed: ${total}.` : `Failed: ${failedCount} of ${total}.`;
  const rest = skipped.length > 0 ? ` Skipped ${pluralize(skipped.length, 'project')}.` : '';
  const notChecked = describeNotChecked(cases.map(({ report }) => report));
  return [...lines, `${verdict}${rest}${notChecked} ${cases[0].report.note}`];
}

function formatText(summary: TryRepositoryReport, options: FailOptions): string {
  return joinSections([
    ...formatDetails(namedReportsOf(summary)),
    formatCoverage({ checked: [], notChecked: listNotChecked(summary.cases) }),
    formatTable(summary, options),
    formatVerdict(summary),
  ]);
}

/** Each case is one suite. */
function formatXml(summary: TryRepositoryReport, options: FailOptions): string {
  const suites = namedReportsOf(summary).map(({ name, report }): JUnitSuite => {
    return { name, cases: toJUnitSuites(report, options).flatMap(({ cases }) => cases) };
  });
  const skipped = summary.skipped.map(({ path, reason }): JUnitSuite => {
    return { name: path, cases: [{ name: 'run', outcome: { type: 'skipped', message: reason } }] };
  });
  return formatJUnit('frontdesk try', [...suites, ...skipped]);
}

export const summaryFormatters = {
  text: formatText,
  json: formatJson,
  junit: formatXml,
  sarif: (summary: TryRepositoryReport) => formatSarif(namedReportsOf(summary)),
  github: (summary: TryRepositoryReport, options: FailOptions) =>
    defuseCommands(formatText(summary, options)) + formatGithub(namedReportsOf(summary)),
};
