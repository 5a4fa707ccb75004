// The Markdown that `-o github` adds to the page of a workflow run. GitHub shows only ten
// annotations of each severity, and none for what an upgrade does or what was not checked.
// https://docs.github.com/en/actions/reference/workflows-and-actions/workflow-commands#adding-a-job-summary
import { describeObject, type Severity } from '../../checkers/report.ts';
import type { SkippedProject } from '../../checkers/try/cases/types.ts';
import type { TryReport } from '../../checkers/try/types.ts';
import { append } from '../../runtime/collections/collections.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { shorten } from '../../runtime/text/shorten.ts';
import type { Annotation } from '../output/annotation.ts';
import { listDiagnostics, type NamedReport } from './diagnostics.ts';
import { hasCheckedNothing } from './report.ts';

/** With these limits, the summary stays below the 1 MiB above which GitHub drops it. */
const maxItems = 60;
const maxTextLength = 600;
const maxLines = 10;

export interface JobResult {
  readonly ok: boolean;
  /** The last line of the text report. */
  readonly verdict: string;
  readonly cases: readonly NamedReport[];
  readonly skipped: readonly SkippedProject[];
}

/** Any text that may come from a project goes into a code span, which has no markup, link or mention. */
function quote(text: string): string {
  const line = shorten(printable(text.replace(/\s+/g, ' ').trim()), maxTextLength);
  const longestRun = Math.max(0, ...(line.match(/`+/g) ?? []).map(({ length }) => length));
  const fence = '`'.repeat(longestRun + 1);
  return `${fence} ${line} ${fence}`;
}

function formatList(items: readonly string[]): string {
  const lines = items.slice(0, maxItems);
  if (items.length > maxItems) lines.push(`and ${items.length - maxItems} more`);
  return lines.map((line) => `- ${line}`).join('\n');
}

const section = (title: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [`#### ${title} (${items.length})`, formatList(items)];

const foldedSection = (title: string, items: readonly string[]): string[] =>
  items.length === 0
    ? []
    : [`<details><summary>${title} (${items.length})</summary>`, formatList(items), '</details>'];

function formatDiagnostic({ rule, message, source }: Annotation): string {
  const line = source?.line === undefined ? '' : `:${source.line}`;
  const place = source === undefined ? '' : ` at ${quote(source.file + line)}`;
  const lines = shorten(message, maxTextLength)
    .split('\n')
    .filter((it) => it.trim() !== '');
  return `**${rule}**${place}: ${lines.slice(0, maxLines).map(quote).join('<br>')}`;
}

/** Lists each text once, with the names of its cases unless all have it. */
function listAcross(
  cases: readonly NamedReport[],
  textsOf: (report: TryReport) => readonly string[],
): string[] {
  const namesByText = new Map<string, string[]>();
  for (const { name, report } of cases)
    for (const text of new Set(textsOf(report))) append(namesByText, text, name);
  return [...namesByText].map(([text, names]) => {
    if (names.length === cases.length) return quote(text);
    const where = names.length > 2 ? `${names.length} cases` : names.map(quote).join(' and ');
    return `${quote(text)} in ${where}`;
  });
}

export function formatJobSummary({ ok, verdict, cases, skipped }: JobResult): string {
  const diagnostics = listDiagnostics(cases);
  const withSeverity = (severity: Severity): string[] =>
    diagnostics.filter((it) => it.severity === severity).map(formatDiagnostic);
  const changes = (type: 'deleted' | 'restarted'): string[] =>
    listAcross(cases, ({ upgrade }) => upgrade?.[type].map(describeObject) ?? []);
  const outcome = cases.every(({ report }) => hasCheckedNothing(report))
    ? 'checked nothing'
    : 'passed';
  const blocks = [
    `### frontdesk try ${ok ? outcome : 'failed'}`,
    quote(verdict),
    ...section('Errors', withSeverity('error')),
    ...section('Warnings', withSeverity('warning')),
    ...section('Deleted by the upgrade', changes('deleted')),
    ...section('Restarted by the upgrade', changes('restarted')),
    ...foldedSection('Notes', withSeverity('note')),
    ...foldedSection('Not checked', [
      ...listAcross(cases, ({ change, coverage }) => (change ?? coverage).notChecked),
      ...skipped.map(({ path, reason }) => quote(`${path}: ${reason}`)),
    ]),
  ];
  return `${blocks.join('\n\n')}\n\n`;
}
