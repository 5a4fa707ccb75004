// The text of `frontdesk try --base`, which has only what the change breaks, deletes, restarts and
// leaves unchecked. With --verbose, report.ts and summary.ts print everything instead.
import { pathOf, type FailOptions, type ObjectName } from '../../checkers/report.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import { append } from '../../runtime/collections/collections.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { formatCoverage, joinSections } from '../output/checker-report.ts';
import type { NamedReport } from './diagnostics.ts';
import {
  countWarnings,
  describeFailedRun,
  describeNotChecked,
  describeToleratedWarnings,
  describeUpgrade,
  formatProblems,
} from './report.ts';

const maxObjectsInSentence = 10;

/** A long list has a line for each kind, so that one Deployment stands out among many Roles. */
function formatAffected(verb: string, objects: readonly ObjectName[] = []): string[] {
  if (objects.length === 0) return [];
  if (objects.length <= maxObjectsInSentence) return [describeUpgrade(verb, objects)];
  const namesByKind = new Map<string, string[]>();
  for (const object of objects) append(namesByKind, object.kind, pathOf(object));
  const lines = [...namesByKind].map(([kind, names]) => `  ${kind} ${names.join(', ')}`);
  return [`The upgrade ${verb} ${objects.length} objects:`, ...lines.sort()].map(printable);
}

function formatChange(report: TryReport): string[] {
  const ofChange = {
    ...report,
    findings: report.findings.filter(({ ignored }) => !ignored),
    // A changed source that was not rendered has a warning with the same reason.
    notes: report.notes.filter(
      ({ ignored, assumption }) => ignored !== true && assumption !== 'unrendered-source-works',
    ),
  };
  return [
    ...formatAffected('restarted', report.upgrade?.restarted),
    ...formatAffected('deleted', report.upgrade?.deleted),
    ...formatProblems(ofChange).flat(),
    ...formatCoverage({ checked: [], notChecked: report.change?.notChecked ?? [] }),
  ].flatMap((text) => text.split('\n'));
}

function formatVerdict(
  cases: readonly NamedReport[],
  base: string,
  options: FailOptions,
): string[] {
  const reports = cases.map(({ report }) => report);
  const ignored = reports.flatMap(({ findings }) => findings).filter((it) => it.ignored);
  const oldCount = ignored.filter(({ inOldVersion }) => inOldVersion).length;
  const warningCount = reports.reduce((sum, report) => sum + countWarnings(report), 0);
  const failed = reports.filter(({ ok }) => !ok);
  const lines = [];
  if (oldCount > 0)
    lines.push(
      `Left out ${pluralize(oldCount, 'finding')} that ${base} has too, which --verbose lists.`,
    );
  if (ignored.length > oldCount)
    lines.push(`Ignored ${pluralize(ignored.length - oldCount, 'finding')}.`);
  if (failed.length === 0 && warningCount > 0) lines.push(describeToleratedWarnings(warningCount));
  let verdict = `Passed: the change since ${base}.`;
  if (failed[0] !== undefined)
    verdict =
      cases.length === 1
        ? describeFailedRun(failed[0], options)
        : `Failed: ${failed.length} of ${cases.length} cases.`;
  return [...lines, `${verdict}${describeNotChecked(reports)} ${reports[0]?.note ?? ''}`].map(
    printable,
  );
}

export function formatChangeReport(
  cases: readonly NamedReport[],
  base: string,
  options: FailOptions,
): string {
  const sections = cases.map(({ name, report }) => {
    const lines = formatChange(report);
    if (cases.length === 1) return lines;
    return [
      printable(`${name}: ${report.ok ? 'passed' : 'failed'}`),
      ...lines.map((line) => `  ${line}`),
    ];
  });
  return joinSections([...sections, formatVerdict(cases, base, options)]);
}
